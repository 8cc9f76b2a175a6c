# syntax=docker/dockerfile:1
# One image for all roles: `docker build -t gantry:0.4.0 .`, then `docker run gantry:0.4.0 broker`.
# For both architectures: `docker buildx build --platform linux/amd64,linux/arm64 --push -t NAME .`.
#
# It runs as user 10001, needs no shell and writes nothing outside of the folders it is told to use,
# so its root file system may be read-only. `make image` packs the same without an engine: both take
# what is in it from tools/image/contents.ts, and tools/image/dockerfile.test.ts holds the rest together.

# Where Node comes from, and what it runs on: anything with glibc and libstdc++.
ARG NODE=node:26-trixie-slim
ARG BASE=gcr.io/distroless/cc-debian13

# This stage runs on the target's architecture, so that npm chooses the right native code.
FROM ${NODE} AS build
# Node needs this library, which the base may lack.
RUN mkdir /libraries && cp --parents /usr/lib/*/libatomic.so.1 /libraries
WORKDIR /source
COPY package.json package-lock.json ./
COPY tools/libraries/package.json tools/libraries/
RUN npm ci --ignore-scripts
COPY . .
RUN node tools/image/stage.ts /image

FROM ${BASE}
COPY --from=build /usr/local/bin/node /usr/local/bin/node
COPY --from=build /libraries /
COPY --from=build /image /
USER 0
# `COPY --chown` leaves the owner of a folder that exists.
RUN ["/usr/local/bin/node", "-e", "fs.chownSync('/home/gantry', 10001, 10001)"]
# Not a copy, because /bin may be a link, and a base with a real shell keeps it.
RUN ["/usr/local/bin/node", "-e", "for (const path of ['/bin/sh', '/bin/bash']) if (!fs.existsSync(path)) fs.symlinkSync('/app' + path, path)"]
ENV PATH=/usr/local/bin HOME=/home/gantry NODE_ENV=production GANTRY_SCRIPT_HOME=/home/rocketmq
USER 10001:10001
WORKDIR /home/gantry
# Name server, broker, and every role's health and metrics.
EXPOSE 9876 10911 8090
ENTRYPOINT ["gantry"]
LABEL org.opencontainers.image.title=gantry
LABEL org.opencontainers.image.version=0.4.0
LABEL org.opencontainers.image.licenses=Apache-2.0
