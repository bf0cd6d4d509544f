# An image for `oncelog serve`; see docs/guides/installing.md.
FROM debian:13-slim AS build
COPY . /src
RUN /src/package

FROM debian:13-slim
COPY --from=build /src/build/release/packages/oncelog_*.deb /tmp/
RUN apt-get update \
 && apt-get install --yes --no-install-recommends /tmp/oncelog_*.deb libcurl4t64 ca-certificates \
 && rm -rf /tmp/oncelog_*.deb /var/lib/apt/lists/* \
 && useradd --uid 10001 --user-group --home-dir /var/lib/oncelog oncelog \
 && install -d -m 750 -o oncelog -g oncelog /var/lib/oncelog
USER 10001:10001
VOLUME /var/lib/oncelog
EXPOSE 9092
ENTRYPOINT ["oncelog", "serve", "/var/lib/oncelog"]
CMD ["--listen", "0.0.0.0", "--advertise", "localhost"]
