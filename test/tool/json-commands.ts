/** The session whose JSON outputs json-fields.ts compares between two versions. Each line gets `--json`. */

/** A command line, which is repeated if it fails. Or a command that listens, and ends once `trigger` has reached it. */
export type Step = string | { readonly listener: string; readonly beside: readonly string[]; readonly trigger: string };

export const CONFIG = `accounts {
  SYS: { users: [{ user: admin, password: secret }] }
  SHOP: { jetstream: enabled, users: [{ user: shop, password: shop }] }
}
system_account: SYS
no_auth_user: shop`;

const lines = (text: string): string[] => text.trim().split(/\n */);
const asAdmin = (text: string): string[] => lines(text).map((line) => `${line} --user admin --password secret`);

export const SESSION: readonly Step[] = [
  // First, and more than one, because the server's own API calls cause advisories too, which name no client.
  { listener: 'events --js-advisory --count 10', beside: [], trigger: 'account info' },
  ...lines(`
    stream add S --subjects s.> --replicas 3
    stream add DEAD --subjects dead.> --accept-dead-letters
    stream add COPY --mirror S
    stream add ALL --source S
    pub nowhere text
    pub s.a text --count 9 --jetstream --header Name:value
    pub s.b text --jetstream
    stream edit S --max-msgs 100 --force
    stream rmm S 5 --force
    stream info S
    stream info COPY
    stream info ALL
    stream ls
    stream report
    stream find --name S
    stream state S
    stream subjects S
    stream gaps S
    stream view S 2
    stream get S 1
    stream copy DEAD SECOND --subjects second
    sub --stream S --all --count 1
    trace s.a
    consumer add S C --dead-letter dead --max-deliver 3
    consumer edit S C --description text --force
    consumer next S C --term
    consumer sub S C --count 1
    consumer info S C
    consumer next S C --no-ack
    consumer jobs S C
    consumer ls S
    consumer report S
    consumer find S
    consumer state S C
    consumer pause S C 1h
    consumer resume S C
    consumer redrive S C
    consumer reset S C 1
    consumer copy S C D
    consumer rm S D --force
    consumer add S P --pinned-groups g
    consumer unpin S P g
    kv add K --history 5
    kv create K a one
    kv update K a two 1
    kv put K b one
    kv revert K a 1
    kv get K a
    kv ls
    kv keys K
    kv history K a
    kv watch K --count 1
    kv status K
    kv edit K --history 6 --force
    server check kv K --key a
    kv del K a --force
    kv purge K b --force
    kv compact K --force
    kv rm-bucket K --force
    object add O
    object put O file
    object get O file --output copy
    object link O link file
    object ls
    object ls O
    object info O
    object info O file
    object watch O --count 1
    object rm O link --force
    object seal O --force
    object rm-bucket O --force
    mqtt sessions ls
    mqtt sessions info lamp
    mqtt sessions rm lamp --force
    account info
    account connections
    account report connections
    server info
    server check
    server check connection
    server check stream S
    server check consumer S C
    server check message S
    server check jetstream
    server mappings a.* b.$1 a.x
    rtt 1
    latency --count 5
    stream backup SECOND one
    stream restore one --dry-run
    stream restore one --name THIRD --subjects third
    stream rm SECOND --force
    import --from one
    account backup first
    account restore first --dry-run
    server backup all
    stream rm THIRD --force
    server restore all --stream THIRD
    stream close THIRD --force
    stream reopen THIRD
    stream seal THIRD --force
    stream purge S --keep 1 --force
    auth nkey
    auth password secret --cost 4
    auth init auth
    auth account auth A
    auth user auth A anna --expires 1d
    server check credential auth/credentials/A-anna.creds
    bench pub b --count 10
    bench js pub sync --count 10
    bench js get --count 10
    bench js ordered --count 10
    bench js consume --count 10
    bench js fetch --count 10
    bench js push --count 10
    bench kv put --count 10
    bench kv get --count 10`),
  { listener: 'sub x --count 1', beside: [], trigger: 'pub x text --header Name:value --reply y' },
  { listener: 'bench sub b --count 2', beside: [], trigger: 'pub b text --count 2' },
  { listener: 'reply q text --count 20', beside: ['req q text', 'bench req q --count 2'], trigger: 'req q --count 20' },
  {
    listener: 'service serve echo --count 1',
    beside: ['service info echo', 'service ls', 'service stats', 'service ping'],
    trigger: 'req echo.echo text',
  },
  ...asAdmin(`
    server info n1
    server ls
    server ping
    server check meta --expect 3
    server check server n1
    server report servers
    server report jetstream
    server report connections
    server report accounts
    server report health
    server report routes
    server report busy
    server report cpu
    server report mem
    server profile n1 --duration 100ms
    server watch servers --count 1
    server watch jetstream --count 1
    server watch connections --count 1
    server watch accounts --count 1
    server watch health --count 1
    server request variables
    server config reload
    server verify
    server set-aside ls
    top --count 1
    server step-down
    server cluster step-down`),
  ...lines(`
    stream cluster step-down S
    consumer cluster step-down S C
    stream cluster balance
    stream cluster scale S 1
    context save local --description text
    context copy local other
    context edit other --description more
    context select local
    context select other
    context previous
    context ls
    context show local
    context unselect
    context rm other --force`),
];

/** The commands that the session lacks, by the reason. */
export const LEFT_OUT: Readonly<Record<string, readonly string[]>> = {
  'prints no JSON': ['stream graph', 'consumer graph', 'completion'],
  'needs a fourth node, or a disaster': lines(`
    stream cluster peer-remove
    server peer-remove
    server cluster peer-remove
    server drain
    server rescue
    server acknowledge-loss
    server set-aside backup
    server set-aside rm`),
};

/** Fields that are there only at times, such as the lag of a replica, or the rows for one second's traffic. */
export const UNSTEADY = /\.(lag|offline): |^server report busy .*\[\]/;
