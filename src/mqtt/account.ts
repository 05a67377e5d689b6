/** The parts of the MQTT broker that serve one account on this node. Creating them touches no stream. */
import type { BrokerContext } from './context.ts';
import { REASON } from './core/index.ts';
import { Captures } from './publish/captures.ts';
import { Dispatch } from './publish/dispatch.ts';
import { Releases } from './publish/releases.ts';
import { Directory } from './sessions/directory.ts';
import { Janitor, type JanitorEnvironment } from './sessions/janitor.ts';
import { Sessions, type SessionStores } from './sessions/sessions.ts';
import { Shares } from './sessions/shares.ts';
import { Consumers } from './store/consumers.ts';
import { HeldMessages } from './store/held-messages.ts';
import { RetainedMessages } from './store/retained.ts';
import { StreamLink } from './store/stream-link.ts';
import { type StreamEnvironment, Streams } from './store/streams.ts';

export interface AccountEnvironment extends StreamEnvironment, JanitorEnvironment {
  /** The domain behind a leaf link that holds the streams; empty if it has no name. Undefined: this cluster does. */
  readonly remoteDomain: string | undefined;
  /** Undefined: that account has no sessions. */
  readonly linkOf: (account: string) => StreamLink | undefined;
}

export class MqttAccount implements SessionStores {
  readonly link: StreamLink;
  readonly streams: Streams;
  readonly consumers: Consumers;
  readonly retained: RetainedMessages;
  readonly held: HeldMessages;
  readonly dispatch: Dispatch;
  readonly captures: Captures;
  readonly releases: Releases;
  readonly directory: Directory;
  readonly shares: Shares;
  readonly sessions: Sessions;
  readonly janitor: Janitor;
  /** Number of SUBSCRIBE packets that this node is working on. */
  subscribing = 0;

  constructor(context: BrokerContext, name: string, environment: AccountEnvironment) {
    this.link = new StreamLink(context, name, environment.remoteDomain);
    this.streams = new Streams(context, this.link, environment);
    this.consumers = new Consumers(context, this.streams);
    this.retained = new RetainedMessages(context, this.streams);
    this.held = new HeldMessages(this.streams);
    this.dispatch = new Dispatch(context, { link: this.link, retained: this.retained, linkOf: environment.linkOf });
    this.captures = new Captures(this.held, this.dispatch);
    this.releases = new Releases(context, this);
    this.directory = new Directory(context, this.streams);
    this.shares = new Shares(context, this);
    this.sessions = new Sessions(context, this);
    this.janitor = new Janitor(context, this, this.sessions, environment);
  }

  /** Drops what this node knows of the streams, because a restore replaces them. Clients must connect again. */
  forgetStreams(): void {
    this.streams.forget();
    this.directory.clear();
    for (const { holder } of this.sessions.holdings.all()) holder.evict?.(REASON.busy);
  }

  close(): void {
    this.janitor.stop();
    this.sessions.owners.close();
    this.dispatch.responses.close();
    this.link.close();
    this.directory.clear();
  }
}
