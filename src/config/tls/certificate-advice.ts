/** Warns of the certificates that clients or other nodes will refuse, as far as that can be known from the files. */
import { X509Certificate } from 'node:crypto';
import { isIP } from 'node:net';
import { certificateFlaw, coversPod, NODE_PURPOSES } from '../../base/logins/certificate-flaws.ts';
import { systemTimeUs } from '../../base/runtime.ts';
import { US_PER_MS } from '../../base/time/units.ts';
import type { OptionsDraft } from '../draft.ts';
import type { Problems } from '../tables/problems.ts';
import type { ClusterOptions, ServerOptions } from '../server-options.ts';

const PEM_CERTIFICATE = /-----BEGIN [A-Z ]*CERTIFICATE-----[^]*?-----END [A-Z ]*CERTIFICATE-----/g;

export function adviseOnCertificates({ tls, cluster }: ServerOptions, draft: OptionsDraft, problems: Problems): void {
  const nowMs = systemTimeUs() / US_PER_MS;
  for (const { certificate } of tls?.pairs ?? []) {
    const [own] = certificatesIn(certificate);
    const flaw = own && certificateFlaw(own, ['serverAuth'], nowMs);
    if (flaw !== undefined)
      problems.advise(draft.positions.get('tls'), `tls: the certificate ${flaw}, so clients will refuse it`);
  }
  for (const { certificate } of cluster?.tls?.pairs ?? []) {
    const chain = certificatesIn(certificate);
    const [own] = chain;
    if (own === undefined) continue;
    const flaws = [certificateFlaw(own, NODE_PURPOSES, nowMs), authorityFlaw(chain, cluster!), nameFlaw(own, cluster!)];
    for (const flaw of flaws.filter((each) => each !== undefined)) {
      problems.advise(
        draft.positions.get('cluster'),
        `cluster.tls: the certificate ${flaw}, so other nodes will refuse it`,
      );
    }
  }
}

/** Nodes nearly always share their `ca_file`. */
function authorityFlaw(chain: readonly X509Certificate[], { tls }: ClusterOptions): string | undefined {
  const authorities = certificatesIn(tls?.ca ?? '');
  const isVouchedFor = (link: X509Certificate): boolean =>
    authorities.some((authority) => link.raw.equals(authority.raw) || link.verify(authority.publicKey));
  return authorities.length === 0 || chain.some(isVouchedFor) ? undefined : 'is not signed by an authority in ca_file';
}

/** Only `advertise` tells by which name the others call this node. For an address, a name in the routes will do. */
function nameFlaw(own: X509Certificate, { advertise, routes }: ClusterOptions): string | undefined {
  const host = advertise?.replace(/:\d+$/, '').replace(/^\[(.*)\]$/, '$1');
  if (host === undefined || host === '') return undefined;
  const isFor = (name: string): boolean =>
    (isIP(name) === 0 ? own.checkHost(name) : own.checkIP(name)) !== undefined || coversPod(own.subjectAltName, name);
  const others = isIP(host) === 0 ? [] : routes.map((route) => route.host).filter((name) => isIP(name) === 0);
  return [host, ...others].some(isFor) ? undefined : `is not for the advertised name ${host}`;
}

/** A file that can't be parsed is reported where it is read. */
function certificatesIn(pem: string): X509Certificate[] {
  return (pem.match(PEM_CERTIFICATE) ?? []).flatMap((one) => {
    try {
      return new X509Certificate(one);
    } catch {
      return [];
    }
  });
}
