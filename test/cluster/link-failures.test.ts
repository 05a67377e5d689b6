/** The causes that a node names for a failed link. set-up-mistakes.nightly.test.ts provokes them in real processes. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { causeOf } from '../../src/cluster/link-failures.ts';

const OWN = { hasTls: true, certificateFlaw: undefined };
const failed = (error: string): string => `No connection established. Last error: ${error}`;

test('an error that shows a running node with a wrong configuration counts as a mistake', () => {
  for (const [error, expected] of [
    ['certificate has expired', /its certificate has expired/],
    ['certificate is not yet valid', /not valid yet/],
    ['unable to verify the first certificate', /not signed by an authority/],
    ['unsupported certificate purpose', /lacks serverAuth/],
    ["Hostname/IP does not match certificate's altnames: DNS:elsewhere", /for other names: DNS:elsewhere/],
    ['wrong version number', /answers without TLS/],
    ['Protocol error', /not its cluster port/],
  ] as const) {
    const cause = causeOf(failed(error), OWN)!;
    assert.match(cause.message, expected);
    assert.ok(cause.isMistake, cause.message);
  }
});

test('an error that a stopped node also causes does not count as a mistake', () => {
  for (const [error, expected] of [
    ['connect ECONNREFUSED 127.0.0.1:6222', /the port is closed/],
    ['getaddrinfo ENOTFOUND n2', /the name does not resolve/],
    ['read ECONNRESET', /it has closed the connection/],
  ] as const) {
    const cause = causeOf(failed(error), OWN)!;
    assert.match(cause.message, expected);
    assert.ok(!cause.isMistake, cause.message);
  }
});

test("if a peer hangs up, a flaw of this node's own certificate is named as the cause", () => {
  const cause = causeOf(failed('read ECONNRESET'), { hasTls: true, certificateFlaw: 'lacks clientAuth' })!;
  assert.equal(cause.message, "this node's certificate lacks clientAuth");
  assert.ok(cause.isMistake);
});
