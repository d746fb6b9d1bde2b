# One image for every role: replica, seed, key generation and operator commands.
# The compiler runs on the build machine's platform, whatever the target platform is.
FROM --platform=$BUILDPLATFORM mcr.microsoft.com/dotnet/sdk:11.0 AS sdk
WORKDIR /source

# Only the files that a restore reads, so that its layer stays cached when a source file changes.
FROM sdk AS projects
COPY . .
RUN find . -type f ! -name '*.csproj' ! -name '*.props' ! -name '*.targets' ! -name global.json ! -iname nuget.config -delete \
    && find . -type d -empty -delete

FROM sdk AS build
# The builder sets this argument. A default value here would override it.
ARG TARGETARCH
# Benchmarks and the simulator are left out. To include them: --build-arg LABORATORY=true
ARG LABORATORY=false
# Precompiled together with its own runtime, the program starts faster, but the build takes minutes longer.
ARG SELF_CONTAINED=true
ENV BUILD_OPTIONS="-p:Laboratory=$LABORATORY -p:SelfContained=$SELF_CONTAINED -p:DebugType=none"
COPY --from=projects /source .
# Build for one platform, to leave out the native libraries of the others.
RUN dotnet restore src/HotStuff.Host -a ${TARGETARCH:-$(dpkg --print-architecture)} $BUILD_OPTIONS
COPY . .
# Gives the build another version than that of the sources.
ARG VERSION
RUN dotnet publish src/HotStuff.Host -a ${TARGETARCH:-$(dpkg --print-architecture)} $BUILD_OPTIONS -c Release --no-restore -o /app \
    ${VERSION:+-p:Version=$VERSION}

FROM mcr.microsoft.com/dotnet/aspnet:11.0
COPY --from=build /app /app
COPY docker/healthcheck docker/joined docker/pbm /usr/local/bin/
RUN ln -s /app/hotstuff /usr/local/bin/hotstuff && mkdir /data /keys && chown app:app /data /keys
USER app
# Blocks, snapshots and the safety record.
VOLUME /data
# Management, consensus, clients, HTTP. By default, the port for operator commands, 9110, is reachable only inside the container.
EXPOSE 4053 5053 6053 8080
HEALTHCHECK --interval=5s --timeout=3s --start-period=10s --retries=3 CMD ["healthcheck"]
# On SIGTERM the node leaves the management cluster and closes the store.
STOPSIGNAL SIGTERM
ENTRYPOINT ["/app/hotstuff"]
CMD ["--help"]
