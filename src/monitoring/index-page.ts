/** Renders the page at `/`, which links to the monitoring documents. */

const LINKS: readonly (readonly [path: string, title: string])[] = [
  ['varz', 'General'],
  ['jsz', 'JetStream'],
  ['connz', 'Connections'],
  ['accountz', 'Accounts'],
  ['accstatz', 'Account statistics'],
  ['subsz', 'Subscriptions'],
  ['routez', 'Routes'],
  ['leafz', 'Leaf nodes'],
  ['gatewayz', 'Gateways'],
  ['raftz', 'Raft groups'],
  ['healthz', 'Health probe'],
  ['conditionz', 'Conditions'],
  ['metrics', 'Prometheus metrics'],
  ['debug/vars', 'Process'],
];

const CONSOLE = ['console', 'Console'] as const;

/** Returns the page. Its links are relative, so that they work after a base path. */
export function indexPage(serverName: string, hasConsole: boolean): string {
  const links = hasConsole ? [CONSOLE, ...LINKS] : LINKS;
  const items = links.map(([path, title]) => `<li><a href="./${path}">${title}</a> <code>/${path}</code></li>`);
  const name = serverName.replace(/[&<>"']/g, (char) => `&#${char.charCodeAt(0)};`);
  return `<!doctype html>
<html lang="en">
<head><meta charset="utf-8"><title>Millrace ${name}</title></head>
<body>
<h1>Millrace: ${name}</h1>
<ul>
${items.join('\n')}
</ul>
</body>
</html>
`;
}
