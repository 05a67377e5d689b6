# Starts the lab's Docker, and provides stand-ins for the images that it can't pull. Images stay in the cache between
# runs.
set -eu
. "$(dirname "$0")/common.sh"

if ! docker info >/dev/null 2>&1; then
  # The containers of a lab that was killed must not come back.
  rm -rf /var/lib/docker/{containers,volumes,network}
  daemon docker dockerd --dns "$GATEWAY" --exec-opt native.cgroupdriver=cgroupfs
  await docker info
fi
docker image inspect lab/debian >/dev/null 2>&1 || docker import /lab/parts/slim.tar lab/debian >/dev/null

# Arguments: the image's name, the folder that COPY reads, and options. The instructions are on the standard input.
stand_in() {
  { echo 'FROM lab/debian'; cat; } | docker build --quiet --network none --tag "$1" --file - "${@:2}" >/dev/null
}
image_in() {
  grep -o "$1:[^ ]*" "/lab/work/current/$2"
}

stand_in lab/pause:1 /usr/bin <<END
COPY tini-static /tini
USER 65535
ENTRYPOINT ["/tini", "--", "sleep", "infinity"]
END
docker tag lab/pause:1 "$(image_in grafana/grafana docker-compose.yml)"

stand_in "$(image_in prom/prometheus docker-compose.yml)" /usr/bin <<END
COPY prometheus /bin/prometheus
RUN install -d -o nobody /prometheus
USER nobody
ENTRYPOINT ["/bin/prometheus"]
END

# This build of Node.js looks for OpenSSL's configuration where it was installed, and fails if that is below /root.
# The Dockerfile's apt-get finds its packages installed, and has no mirror to ask.
stand_in node:26-trixie-slim /lab/node --build-context npm=/lab/parts/npm-cache --build-context debs=/lab/parts/debs <<END
COPY --from=debs *.deb /debs/
RUN DEBIAN_FRONTEND=noninteractive dpkg --install /debs/*.deb && rm -rf /debs /etc/apt/sources.list /etc/apt/sources.list.d/*
COPY bin /usr/local/bin
COPY lib /usr/local/lib
ENV OPENSSL_CONF=/dev/null
RUN useradd --uid 1000 --user-group --create-home node
COPY --from=npm _cacache /root/.npm/_cacache
RUN npm config set offline=true audit=false update-notifier=false registry=$(cat /lab/parts/registry)
END
# The last release may name an earlier Node.js, and runs on this one too.
docker tag node:26-trixie-slim "node:$(sed -n 's/^ARG NODE=//p' /lab/work/previous/Dockerfile)-trixie-slim"
