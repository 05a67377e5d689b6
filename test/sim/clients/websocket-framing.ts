/** A client's side of WebSocket on the simulated network: the handshake, and binary frames. */

export const HANDSHAKE = [
  'GET / HTTP/1.1',
  'Host: simulated',
  'Upgrade: websocket',
  'Connection: Upgrade',
  'Sec-WebSocket-Key: c2ltdWxhdGVkIGNsaWVudA==',
  'Sec-WebSocket-Version: 13',
  '\r\n',
].join('\r\n');
const BINARY = 0x82;
const MASKED = 0x80;
/** In place of a length: it follows in two bytes, or in eight. */
const LONG = 126;
const VERY_LONG = 127;

/** The mask is zero, so the payload stays as it is. It must have less than 64 KiB. */
export function frameOf(payload: Buffer): Buffer {
  const { length } = payload;
  const size = length < LONG ? [MASKED | length] : [MASKED | LONG, length >> 8, length & 0xff];
  return Buffer.concat([Buffer.of(BINARY, ...size, 0, 0, 0, 0), payload]);
}

export class FrameReader {
  #rest: Buffer = Buffer.alloc(0);
  #isUpgraded = false;

  /** Returns the payloads of the binary frames that these bytes complete. */
  read(bytes: Buffer): Buffer {
    let input: Buffer = Buffer.concat([this.#rest, bytes]);
    if (!this.#isUpgraded && input.includes('\r\n\r\n')) {
      this.#isUpgraded = true;
      input = input.subarray(input.indexOf('\r\n\r\n') + 4);
    }
    const payloads: Buffer[] = [];
    while (this.#isUpgraded && input.length >= 4) {
      const start = input[1] === VERY_LONG ? 10 : input[1] === LONG ? 4 : 2;
      if (input.length < start) break;
      const length = start === 10 ? input.readUInt32BE(6) : start === 4 ? input.readUInt16BE(2) : input[1]!;
      if (input.length < start + length) break;
      if (input[0] === BINARY) payloads.push(input.subarray(start, start + length));
      input = input.subarray(start + length);
    }
    this.#rest = input;
    return Buffer.concat(payloads);
  }
}
