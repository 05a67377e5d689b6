ARG NODE=26

FROM node:${NODE}-trixie-slim AS build
WORKDIR /app
COPY package.json package-lock.json ./
RUN npm ci
COPY . .
# Only needed if the sources are neither a plain clone nor an archive, and so don't know their commit.
ARG MILLRACE_COMMIT
# Of native code, what other systems need is left out.
RUN npm run build && npm prune --omit=dev \
  && find node_modules/classic-level/prebuilds -mindepth 1 -maxdepth 1 ! -name 'linux-*' -exec rm -r {} +

FROM node:${NODE}-trixie-slim
# For the upload of backups. Unlike Node.js, restic has no certificate authorities of its own.
RUN apt-get update && apt-get install --yes --no-install-recommends restic ca-certificates \
  && rm -rf /var/lib/apt/lists/*
WORKDIR /app
COPY --from=build /app/node_modules ./node_modules
COPY --from=build /app/dist ./dist
COPY bin ./bin
COPY deploy/image ./image
COPY package.json LICENSE NOTICE ./
# The names of nats-server lead here as well, and its pid file has a place. Volumes take over the owner of /data.
RUN ln -s /app/bin/millrace /usr/local/bin/millrace \
  && ln -s /app/bin/millrace /usr/local/bin/nats-server \
  && ln -s /app/bin/millrace /nats-server \
  && install -d -o node -g node /data /run/nats
# A number, so that Kubernetes can tell that it is not root.
USER 1000:1000
VOLUME /data
ENV MILLRACE_STORE_DIR=/data
EXPOSE 4222 6222 8222 1883
HEALTHCHECK --interval=30s --timeout=10s --start-period=10m CMD ["millrace", "--health"]
ENTRYPOINT ["/app/image/entrypoint"]
CMD ["-js", "-m", "8222"]
