/** Handles the handshake of a leaf connection that this server opened, after the other side's first INFO. */
import { type JsonObject, parseObject } from '../base/text/json-fields.ts';
import type { GrowingLimit } from '../base/time/growing-limit.ts';
import type { LeafRemoteOptions } from '../config/index.ts';
import { readInfo, type LeafInfo } from './far-server.ts';
import type { LinkConnection } from './link-connection.ts';
import { LinkRights } from './link-rights.ts';
import { HandshakeStage } from './link-stage.ts';
import type { LinkSettings } from './link-settings.ts';

export interface SolicitingParts {
  readonly remote: LeafRemoteOptions;
  /** Whether linked servers are not told about the interest of one another. */
  readonly isolates: boolean;
  /** The first INFO, which was read before this stage. */
  readonly info: LeafInfo;
  /** The time in which the other side must decide the login. */
  readonly loginLimit: GrowingLimit;
  /** The fields of CONNECT. */
  readonly connect: JsonObject;
  /** `info`: the other side's latest INFO. */
  readonly opened: (settings: LinkSettings, info: LeafInfo) => void;
}

export class SolicitingStage extends HandshakeStage {
  readonly #parts: SolicitingParts;
  #settingsCame: () => void = () => undefined;

  constructor(connection: LinkConnection, parts: SolicitingParts) {
    super(connection);
    this.#parts = parts;
  }

  begin(): void {
    const { info, connect, loginLimit } = this.#parts;
    this.connection.bytes(Buffer.from(`CONNECT ${JSON.stringify(connect)}\r\n`));
    if (!info.settingsFollow) {
      this.#open(info);
      return;
    }
    const timer = this.connection.context.runtime.after(loginLimit.ms, () => {
      const sentence = this.connection.logSentence(`the other server did not answer the login in ${loginLimit.ms} ms`);
      this.connection.context.logger.warn(sentence, 'leaf.loginDelayed');
      loginLimit.exceeded();
      this.connection.close('Stale Connection', 'Stale Leaf Node Connection - Closing');
    });
    this.connection.onClosed(() => {
      timer.cancel();
    });
    this.#settingsCame = () => {
      timer.cancel();
    };
  }

  override onInfo(json: Buffer): void {
    const fields = parseObject(json);
    if (fields === undefined) {
      this.unexpected();
      return;
    }
    const info = readInfo(fields);
    if (!info.isSettings) return;
    this.#settingsCame();
    this.#open({ ...info, headers: info.headers || this.#parts.info.headers });
  }

  override onConnect(): void {
    this.unexpected();
  }

  override onError(text: string): void {
    this.connection.complaint = text;
  }

  #open(info: LeafInfo): void {
    const { remote, isolates, opened } = this.#parts;
    const { denyImports, denyExports } = remote;
    opened(
      {
        account: remote.account,
        far: info,
        isHub: !remote.hub,
        isolated: isolates || remote.isolate,
        outgoing: [info.exports, { deny: denyExports }],
        incoming: [{ deny: denyImports }],
        announced: [info.imports, { deny: denyImports }],
        identity: undefined,
        rights: new LinkRights(this.connection, undefined),
      },
      info,
    );
  }
}
