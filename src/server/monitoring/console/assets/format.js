/** Owns how numbers, sizes and times are written, rates between two samples, and the addresses of pages. */

/** Returns the address of a page about a stream or bucket. Names are unique only within an account. */
export function pageLink(page, { account, name }) {
  return `#/${page}/${encodeURIComponent(account)}/${encodeURIComponent(name)}`;
}

export function streamLink(stream) {
  return pageLink('streams', stream);
}

const MAX_HEX_BYTES = 1024;
const PREFIXES = ['', 'k', 'M', 'G', 'T', 'P'];

function scaled(value, base) {
  let rest = value;
  let step = 0;
  while (Math.abs(rest) >= base && step < PREFIXES.length - 1) {
    rest /= base;
    step++;
  }
  return [rest, step];
}

function short(value, isWhole) {
  return isWhole ? String(Math.round(value)) : value.toFixed(value < 10 ? 1 : 0);
}

export function count(value) {
  if (value === undefined) return '–';
  const [rest, step] = scaled(value, 1000);
  return short(rest, step === 0) + PREFIXES[step];
}

export function bytes(value) {
  if (value === undefined) return '–';
  const [rest, step] = scaled(value, 1024);
  return `${short(rest, step === 0)} ${step === 0 ? 'B' : `${PREFIXES[step].toUpperCase()}iB`}`;
}

export function duration(seconds) {
  if (seconds < 60) return `${Math.round(seconds)} s`;
  if (seconds < 3600) return `${Math.round(seconds / 60)} min`;
  return seconds < 172_800 ? `${Math.round(seconds / 3600)} h` : `${Math.round(seconds / 86_400)} d`;
}

export function time(text) {
  return new Date(text).toLocaleString();
}

/** Base64 as text if it is UTF-8, otherwise as bytes in hexadecimal. `isCut`: it may end within a character. */
export function readable(base64, isCut = false) {
  const raw = Uint8Array.from(atob(base64), (character) => character.charCodeAt(0));
  try {
    return new TextDecoder('utf-8', { fatal: true, ignoreBOM: true }).decode(raw, { stream: isCut });
  } catch {
    const hex = Array.from(raw.subarray(0, MAX_HEX_BYTES), (byte) => byte.toString(16).padStart(2, '0')).join(' ');
    return raw.length > MAX_HEX_BYTES ? `${hex} …` : hex;
  }
}

/** Computes the growth rates of counters. Only the samples of the last two refreshes are kept. */
export class Rates {
  #before = new Map();
  #now = new Map();

  begin() {
    this.#before = this.#now;
    this.#now = new Map();
  }

  /** Returns the counter's growth per second; undefined for its first sample. */
  of(key, value, atMs) {
    const before = this.#before.get(key);
    // A sample that is no newer than the previous one keeps the previous rate.
    const isSame = before !== undefined && atMs <= before.atMs;
    const rate = before && !isSame ? Math.max(0, (value - before.value) / ((atMs - before.atMs) / 1000)) : before?.rate;
    this.#now.set(key, isSame ? before : { value, atMs, rate });
    return rate;
  }
}

export function perSecond(rate) {
  return rate === undefined ? '…' : `${count(Math.round(rate))}/s`;
}
