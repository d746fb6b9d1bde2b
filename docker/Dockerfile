# One image for every role: replica, seed, key maker, operator.
# Compiled on the machine's own platform, whatever the image is for.
FROM --platform=$BUILDPLATFORM mcr.microsoft.com/dotnet/sdk:10.0 AS build
# The builder says it: a default here would hide that.
ARG TARGETARCH
WORKDIR /source
COPY . .
# Only the name of the commit comes along, so whoever builds a release says its version: --build-arg MinVerVersionOverride=1.2.3
ARG MinVerVersionOverride
# Benchmarks, fault injection and the simulator stay out: --build-arg LABORATORY=true brings them.
ARG LABORATORY=false
# For one platform only: the native libraries of all others stay out.
RUN dotnet publish src/HotStuff.Host -c Release -p:Laboratory=$LABORATORY -a ${TARGETARCH:-$(dpkg --print-architecture)} --self-contained false -p:DebugType=none -o /app

FROM mcr.microsoft.com/dotnet/aspnet:10.0
COPY --from=build /app /app
COPY docker/healthcheck docker/pbm /usr/local/bin/
RUN ln -s /app/hotstuff /usr/local/bin/hotstuff && mkdir /data /keys && chown app:app /data /keys
USER app
# Blocks, snapshots and the safety record.
VOLUME /data
# ops, consensus, clients, HTTP. The port for operator commands listens inside the container only: docker compose exec replica-0 pbm ...
EXPOSE 4053 5053 6053 8080
HEALTHCHECK --interval=5s --timeout=3s --start-period=10s --retries=3 CMD ["healthcheck"]
# SIGTERM leaves the management cluster and closes the store.
STOPSIGNAL SIGTERM
ENTRYPOINT ["/app/hotstuff"]
CMD ["--help"]
