# One image for every role: replica, seed, key generation and operator commands.
# The compiler runs on the build machine's platform, whatever the target platform is.
FROM --platform=$BUILDPLATFORM mcr.microsoft.com/dotnet/sdk:10.0 AS build
# The builder sets this argument. A default value here would override it.
ARG TARGETARCH
WORKDIR /source
COPY . .
# The build context has the commit id but no tags, so pass the version of a release: --build-arg MinVerVersionOverride=1.2.3
ARG MinVerVersionOverride
# Benchmarks, fault injection and the simulator are left out. To include them: --build-arg LABORATORY=true
ARG LABORATORY=false
# Publish for one platform, to leave out the native libraries of the others. With its own runtime, the program starts faster.
RUN dotnet publish src/HotStuff.Host -c Release -p:Laboratory=$LABORATORY -a ${TARGETARCH:-$(dpkg --print-architecture)} --self-contained -p:DebugType=none -o /app

FROM mcr.microsoft.com/dotnet/aspnet:10.0
COPY --from=build /app /app
COPY docker/healthcheck docker/joined docker/pbm /usr/local/bin/
RUN ln -s /app/hotstuff /usr/local/bin/hotstuff && mkdir /data /keys && chown app:app /data /keys
USER app
# Blocks, snapshots and the safety record.
VOLUME /data
# Management, consensus, clients, HTTP. The port for operator commands is reachable only inside the container: docker compose exec replica-0 pbm ...
EXPOSE 4053 5053 6053 8080
HEALTHCHECK --interval=5s --timeout=3s --start-period=10s --retries=3 CMD ["healthcheck"]
# On SIGTERM the node leaves the management cluster and closes the store.
STOPSIGNAL SIGTERM
ENTRYPOINT ["/app/hotstuff"]
CMD ["--help"]
