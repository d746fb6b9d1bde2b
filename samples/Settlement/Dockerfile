# The ledger and the command line. The build context is the root of the repository.
FROM mcr.microsoft.com/dotnet/sdk:11.0 AS sdk
WORKDIR /source

# Only the files that a restore reads, so that its layer stays cached when a source file changes.
FROM sdk AS projects
COPY . .
RUN find . -type f ! -name '*.csproj' ! -name '*.props' ! -name '*.targets' ! -name global.json ! -iname nuget.config -delete \
    && find . -type d -empty -delete

FROM sdk AS build
COPY --from=projects /source .
RUN dotnet restore src/HotStuff.Host -p:Laboratory=false -p:Precompile=true --use-current-runtime \
    && dotnet restore samples/Settlement --use-current-runtime -p:PublishReadyToRun=true
COPY . .
RUN dotnet publish src/HotStuff.Host -c Release -p:Laboratory=false --use-current-runtime --self-contained false -o /opt/hotstuff
RUN dotnet publish samples/Settlement -c Release --use-current-runtime -p:PublishReadyToRun=true -o /opt/settlement

FROM mcr.microsoft.com/dotnet/aspnet:11.0
COPY --from=build /opt /opt
COPY samples/Settlement/start-company /usr/local/bin/
RUN ln -s /opt/hotstuff/hotstuff /usr/local/bin/hotstuff && mkdir /private /public && chown app:app /private /public
USER app
WORKDIR /private
# The replica uses port 8080 for its live page and metrics.
ENV ASPNETCORE_HTTP_PORTS=5000
ENTRYPOINT ["start-company"]
