# One replica, and the command `synod`. The base image is pinned by its tag. To pin it exactly, add its digest:
#   docker buildx imagetools inspect node:26-slim     ->  node:26-slim@sha256:...
ARG NODE_IMAGE=node:26-slim

FROM ${NODE_IMAGE} AS build
RUN apt-get update && apt-get install -y --no-install-recommends tini
WORKDIR /app
COPY package.json package-lock.json ./
RUN npm ci --ignore-scripts --no-audit --no-fund
COPY tsconfig.json tsconfig.build.json tsconfig.client.json ./
COPY src src
COPY scripts/*.mjs scripts/package.ts scripts/
COPY scripts/package scripts/package
RUN npm run package && tar -xzf runs/release/synod-*.tgz

FROM ${NODE_IMAGE}
ENV NODE_ENV=production
WORKDIR /app
COPY --from=build /usr/bin/tini /usr/bin/tini
COPY --from=build /usr/share/doc/tini/copyright /usr/share/doc/tini/copyright
# The packed file includes the run-time dependencies.
COPY --from=build /app/package/node_modules node_modules
COPY --from=build /app/package/dist dist
COPY config/install.sh config/synod.service config/
COPY package.json LICENSE scripts/container-ready ./

# 1000 is the user "node" of the base image. A new volume gets the owner of its mount point.
RUN install -d -o 1000 -g 1000 -m 0700 /data /secret /founded /archive && ln -s /app/dist/cli/synod.cjs /usr/local/bin/synod
USER 1000:1000
VOLUME /data
ENV SYNOD_DATA_DIR=/data/replica

EXPOSE 7600 7601
STOPSIGNAL SIGTERM
# The interval is long because Docker starts a process in the container for each check.
HEALTHCHECK --interval=10s --timeout=5s --start-period=60s --retries=3 \
  CMD ["bash", "/app/container-ready"]
# An init, because Node does not reap orphans. With -s, it also works below another init.
ENTRYPOINT ["tini", "-s", "--", "docker-entrypoint.sh"]
CMD ["node", "--disable-proto=delete", "dist/src/main.js"]
