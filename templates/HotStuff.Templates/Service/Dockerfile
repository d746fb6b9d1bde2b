# Precompiled together with its own runtime, the program starts faster, but the build takes minutes longer.
ARG SELF_CONTAINED=true

FROM mcr.microsoft.com/dotnet/sdk:11.0 AS sdk
# The folder with the packages of HotStuff.Akka, which compose.yaml names.
COPY --from=packages . /packages
RUN dotnet nuget add source /packages
WORKDIR /source

FROM sdk AS build-tool
RUN dotnet tool install hotstuff --version VERSION --source /packages --tool-path /tools

# Only the files that a restore reads, so that its layer stays cached when a source file changes.
FROM sdk AS projects
COPY . .
RUN find . -type f ! -name '*.csproj' ! -name '*.props' ! -name '*.targets' ! -name global.json ! -iname nuget.config -delete \
    && find . -type d -empty -delete

FROM sdk AS build
ARG SELF_CONTAINED
COPY --from=projects /source .
RUN dotnet restore Auctions --use-current-runtime -p:SelfContained=$SELF_CONTAINED
COPY . .
RUN dotnet publish Auctions --use-current-runtime -p:SelfContained=$SELF_CONTAINED -c Release --no-restore -o /app

# The command line, for keys and status. The service's image does not contain it.
FROM mcr.microsoft.com/dotnet/aspnet:11.0 AS tool
COPY --from=build-tool /tools /tools
# A new chain takes its name and version from the program.
COPY --from=build /app /app
ENV PATH="$PATH:/tools"
ENTRYPOINT ["hotstuff"]

FROM mcr.microsoft.com/dotnet/runtime-deps:11.0 AS self-contained-true
FROM mcr.microsoft.com/dotnet/aspnet:11.0 AS self-contained-false

FROM self-contained-$SELF_CONTAINED
COPY --from=build /app /app
RUN mkdir /data /keys /private && chown app:app /data /keys /private
USER app
WORKDIR /app
# Port 5000 is the web API. Port 8080 is the replica's: its metrics and live page need the token in HOTSTUFF__HTTP__TOKEN_FILE.
ENV ASPNETCORE_HTTP_PORTS=5000 HOTSTUFF__HTTP__HOST=0.0.0.0
EXPOSE 5000 8080
# Checks that the replica is alive, not that it is ready: a restart does not help a replica that waits for others. The image has no curl.
HEALTHCHECK --interval=5s --timeout=3s --start-period=10s \
    CMD ["bash", "-c", "exec 3<>/dev/tcp/127.0.0.1/8080 && printf 'GET /healthz HTTP/1.0\\r\\n\\r\\n' >&3 && head -n 1 <&3 | grep -q ' 200 '"]
ENTRYPOINT ["/app/Auctions"]
