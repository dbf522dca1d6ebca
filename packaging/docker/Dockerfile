# Built in artifacts/packages, from the .deb of the image's processor.
FROM debian:12-slim

# The user's number is fixed: it owns the volumes, and the Helm chart names it.
RUN --mount=type=bind,target=/mnt \
    groupadd --gid 4327 picodata \
    && useradd --uid 4327 --gid picodata --home-dir /var/lib/picodata --no-create-home --shell /usr/sbin/nologin picodata \
    && apt-get update \
    && DEBIAN_FRONTEND=noninteractive apt-get install --yes --no-install-recommends libicu72 /mnt/picodata_*_"$(dpkg --print-architecture)".deb \
    && install -m 755 /mnt/entrypoint /usr/lib/picodata/entrypoint \
    && rm -rf /var/lib/apt/lists/*

# The port for other instances stays on loopback until PICODATA_IPROTO_LISTEN says otherwise.
ENV PICODATA_INSTANCE_DIR=/var/lib/picodata/data \
    PICODATA_SERVICE_PASSWORD_FILE=/var/lib/picodata/data/.picodata-cookie \
    PICODATA_PG_LISTEN=0.0.0.0:4327 \
    PICODATA_HTTP_LISTEN=0.0.0.0:5327

USER 4327:4327
WORKDIR /var/lib/picodata
VOLUME /var/lib/picodata
EXPOSE 3301 4327 5327
HEALTHCHECK --interval=15s --timeout=10s --start-period=10m CMD ["/bin/sh", "-c", "echo 'SELECT 1;' | picodata admin $PICODATA_INSTANCE_DIR/admin.sock"]
ENTRYPOINT ["/usr/lib/picodata/entrypoint"]
CMD ["run"]
