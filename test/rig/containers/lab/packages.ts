/** Installs the programs of the lab (lab.ts) into its cache. Nothing else in the test uses the network. */
import { existsSync, mkdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { ROOT } from '../../../../scripts/manifest-inputs.ts';
import { extractSources, LAST_RELEASE } from '../../../harness/releases.ts';
import { quote, sh } from '../shell.ts';

const DEBIAN = [
  ...['docker.io', 'docker-cli', 'docker-buildx', 'docker-compose', 'containerd', 'runc', 'etcd-server', 'prometheus'],
  ...['containernetworking-plugins', 'iptables', 'iproute2', 'conntrack', 'dnsmasq-base', 'tini', 'procps', 'openssl'],
];
/** The packages that the Dockerfile installs. */
const IN_IMAGE = ['restic', 'ca-certificates'];
const KUBERNETES = ['server', 'node', 'client'].map((part) => `kubernetes-${part}=1.34`);
const FILL_CACHE = 'npm ci --ignore-scripts --no-audit --cache ../npm-cache';

export async function installPackages(cache: string): Promise<void> {
  mkdirSync(join(cache, 'parts'), { recursive: true });
  const install = async (what: string, script: string): Promise<void> => {
    console.log(`Installing ${what} into ${cache} ...`);
    await sh(script, { cwd: cache });
  };
  if (!existsSync(join(cache, 'debian.done'))) {
    rmSync(join(cache, 'debian'), { recursive: true, force: true });
    // The mounts of both steps end with their namespaces. The untouched system is kept as the base of the images.
    await install(
      'Debian',
      `unshare --mount debootstrap --variant=minbase trixie debian
      rm -f debian/var/cache/apt/archives/*.deb
      tar -C debian -cf parts/slim.tar --exclude ./usr/share/doc --exclude './var/lib/apt/lists/*' --exclude ./etc/resolv.conf .`,
    );
    // This tells the packages to start no service.
    writeFileSync(join(cache, 'debian/usr/sbin/policy-rc.d'), '#!/bin/sh\nexit 101\n', { mode: 0o755 });
    const apt = `apt-get update && apt-get install --yes --no-install-recommends ${DEBIAN.join(' ')} && apt-get clean`;
    await install(
      'Docker',
      `cp /etc/hosts /etc/resolv.conf debian/etc/
      DEBIAN_FRONTEND=noninteractive unshare --mount --pid --fork --root debian --mount-proc sh -c ${quote(apt)}
      touch debian.done`,
    );
  }
  if (!existsSync(join(cache, 'parts/debs'))) {
    // In the untouched system, apt fetches all the dependencies that the image lacks.
    const apt = `apt-get update && apt-get install --yes --no-install-recommends --download-only ${IN_IMAGE.join(' ')}`;
    await install(
      "the image's Debian packages",
      `rm -rf base && mkdir base
      tar -C base -xf parts/slim.tar
      cp /etc/hosts /etc/resolv.conf base/etc/
      unshare --mount --pid --fork --root base --mount-proc sh -c ${quote(apt)}
      mv base/var/cache/apt/archives parts/debs
      rm -rf base`,
    );
  }
  const conda = (folder: string, names: readonly string[]): string =>
    `micromamba create --yes --quiet --channel conda-forge --prefix "$PWD/${folder}" ${names.join(' ')}`;
  if (!existsSync(join(cache, 'node/bin/node'))) await install('Node.js', conda('node', ['nodejs=26']));
  if (!existsSync(join(cache, 'tools/bin/rclone'))) {
    await install('Kubernetes', conda('tools', [...KUBERNETES, 'kubernetes-helm', 'coredns', 'rclone']));
  }
  const lock = join(cache, 'parts/lock.done');
  if (!existsSync(lock) || !readFileSync(lock).equals(readFileSync(join(ROOT, 'package-lock.json')))) {
    // The builds of the images have no network, and find their packages in this cache.
    const previous = join(cache, 'parts/previous-modules');
    mkdirSync(previous, { recursive: true });
    extractSources(LAST_RELEASE.commit, previous, ['package.json', 'package-lock.json']);
    await install("the last release's packages", `cd ${quote(previous)} && ${FILL_CACHE}`);
    await install(
      "the project's packages",
      `mkdir -p parts/modules && cd parts/modules
      cp ${quote(ROOT)}/package.json ${quote(ROOT)}/package-lock.json .
      ${FILL_CACHE}
      npm config get registry >../registry
      cp package-lock.json ../lock.done`,
    );
  }
}
