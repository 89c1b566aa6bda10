# An image with pandod and pando on a slim Debian. Runs as user 65532, or as any user in group 0, as on OpenShift.
#
#   docker build -t pando:$(cat VERSION) .
#
# The same programs with the variables, user, volumes and ports of the official image of ZooKeeper, or of Bitnami's
# (docs/migration.md):
#   docker build -t pando:$(cat VERSION)-zookeeper --target zookeeper .
#   docker build -t pando:$(cat VERSION)-bitnami --target bitnami .
#
# The arguments GRPC and OPTIMIZE are those of scripts/build-shipped. To use programs that were built on the same version of
# Debian instead of compiling them:
#   scripts/build-shipped && cp -aT build/shipped build/image
#   docker build -t pando:$(cat VERSION) --build-arg BINARIES=prebuilt .
ARG BASE=docker.io/library/debian:12-slim
ARG MICROMAMBA=docker.io/mambaorg/micromamba:2

FROM ${MICROMAMBA} AS micromamba

# No argument chooses among stages, because buildah does not follow an argument's default there, and Docker without BuildKit
# builds every stage.
FROM ${BASE} AS binaries
ARG BINARIES=compiled
ARG GRPC=pinned
ARG OPTIMIZE
COPY --from=micromamba /bin/micromamba /usr/local/bin/
WORKDIR /src
COPY . .
RUN apt-get update -q && apt-get install -y -q --no-install-recommends ca-certificates
RUN case $BINARIES in \
    compiled) scripts/install-toolchain && scripts/build-shipped && mv build/shipped /out ;; \
    prebuilt) mv build/image /out ;; \
    *) echo "BINARIES must be compiled or prebuilt" >&2 && false ;; \
  esac
RUN [ "$GRPC" = system ] || ls /out/lib/pando | grep -q libgrpc || { \
    echo "The programs in build/image use Debian's gRPC, whose known vulnerabilities SECURITY.md lists." \
      "Build them with scripts/build-shipped, or accept that with --build-arg GRPC=system." >&2 && false; }
# The folder may also have just the two programs of the preset `release`. They need the C++ library of GCC 16.
RUN if [ -e /out/pandod ]; then \
    mkdir -p /out/bin && mv /out/pandod /out/pando /out/bin/ && \
    micromamba create -q -y -p /cxx --override-channels -c conda-forge --no-deps libstdcxx=16 && \
    install -D -m 644 -t /out/local/lib /cxx/lib/libstdc++.so.6; \
  fi

FROM ${BASE} AS programs
ARG VERSION=0.7.0
ARG REVISION=unknown
LABEL org.opencontainers.image.title="Pando" \
      org.opencontainers.image.description="A coordination service, whose servers replicate a tree of small nodes" \
      org.opencontainers.image.licenses="Apache-2.0" \
      org.opencontainers.image.version="${VERSION}" \
      org.opencontainers.image.revision="${REVISION}"
COPY --from=binaries /out/ /usr/
COPY scripts/sbom /usr/lib/pando/
# Programs without a gRPC of their own get Debian's. Its packages bring variants of its libraries, and the compiler of
# protobuf, which the programs do not load.
RUN apt-get update -q && \
  apt-get install -y -q --no-install-recommends \
    $(ls /usr/lib/pando | grep -q libgrpc || echo libgrpc++1.51 libprotobuf32) \
    libjemalloc2 libleveldb1d libnghttp2-14 libprometheus-cpp-core1.0 libssl3 \
    libkrb5-3 libsasl2-2 libsasl2-modules libsasl2-modules-gssapi-mit libsnappy1v5 libxxhash0 zlib1g && \
  rm -rf /var/lib/apt/lists/* /var/cache/apt/* /var/cache/debconf/*-old /var/log/*.log /var/log/apt \
    /usr/lib/*/libgrpc*_unsecure.so.* /usr/lib/*/libprotoc.so.* /usr/lib/*/libgrpc_plugin_support.so.* && \
  install -d -o 65532 -g 0 -m 0770 /var/lib/pando && \
  dpkg-query -W -f '${Package}\n' | /usr/lib/pando/sbom /usr

FROM programs AS stand-in
# Probes send four-letter words with nc or openssl, get /commands with curl or wget, or look for the process with pgrep.
RUN apt-get update -q && apt-get install -y -q --no-install-recommends curl netcat-openbsd openssl procps wget && \
  rm -rf /var/lib/apt/lists/* /var/cache/apt/* && \
  useradd --uid 1000 --user-group --no-create-home zookeeper && \
  dpkg-query -W -f '${Package}\n' | /usr/lib/pando/sbom /usr
COPY deploy/image/ /usr/lib/pando/
RUN ln -s /usr/lib/pando/zkServer.sh /usr/lib/pando/zkCli.sh /usr/bin/
EXPOSE 2181 2888 3888 8080

FROM stand-in AS bitnami
RUN install -d -m 0775 /bitnami/zookeeper/data /opt/bitnami /opt/bitnami/zookeeper/conf /opt/bitnami/zookeeper/logs && \
  mkdir /opt/bitnami/scripts /opt/bitnami/zookeeper/bin && \
  ln -s /usr/lib/pando/bitnami /opt/bitnami/scripts/zookeeper && \
  ln -s /usr/lib/pando/zkServer.sh /usr/lib/pando/zkCli.sh /opt/bitnami/zookeeper/bin/ && \
  ln -s /usr/lib/pando/bitnami/entrypoint.sh /usr/lib/pando/bitnami/run.sh / && \
  ln -s /usr/lib/pando/bitnami/keytool /usr/bin/
ENV ZOOCFGDIR=/opt/bitnami/zookeeper/conf HOME=/
USER 1001
ENTRYPOINT ["/opt/bitnami/scripts/zookeeper/entrypoint.sh"]
CMD ["/opt/bitnami/scripts/zookeeper/run.sh"]

FROM stand-in AS zookeeper
RUN install -d -o zookeeper -g zookeeper /conf /data /datalog /logs && \
  ln -s /usr/lib/pando/zookeeper-entrypoint /docker-entrypoint.sh
ENV ZOO_CONF_DIR=/conf ZOO_DATA_DIR=/data ZOO_DATA_LOG_DIR=/datalog ZOO_LOG_DIR=/logs
VOLUME /data /datalog /logs
ENTRYPOINT ["/docker-entrypoint.sh"]
CMD ["zkServer.sh", "start-foreground"]

FROM programs
COPY deploy/image/entrypoint /usr/bin/pando-entrypoint
USER 65532:65532
VOLUME /var/lib/pando
ENV PANDO_ID=1 \
    PANDO_DATA_DIR=/var/lib/pando/data \
    PANDO_LISTEN_CLIENT=0.0.0.0:7400 \
    PANDO_LISTEN_HTTP=0.0.0.0:7402
EXPOSE 7400 7401 7402 7403 7409
HEALTHCHECK --interval=10s --timeout=5s --start-period=30s CMD ["pando", "health"]
STOPSIGNAL SIGTERM
ENTRYPOINT ["/usr/bin/pando-entrypoint"]
