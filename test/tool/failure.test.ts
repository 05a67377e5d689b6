/** Tests the texts for errors of the client library. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { NoRespondersError, RequestError } from '@nats-io/nats-core';
import { describe } from '../../src/tool/failure.ts';

function unanswered(subject: string): Error {
  return new RequestError('no responders', { cause: new NoRespondersError(subject) });
}

/** The library's error for a publish or an API call without responders. */
function notEnabled(subject: string): Error {
  return Object.assign(new Error('not enabled', { cause: unanswered(subject) }), { name: 'JetStreamNotEnabled' });
}

test('a get, put or pull without responders names its bucket or stream, and a missing leader as a cause', () => {
  const ofBucket = 'bucket stock has no leader, or does not exist';
  const ofStream = 'stream ORDERS has no leader, or does not exist';
  const ofGet = ': a get needs a majority of the replicas, because one alone may have an old value';
  assert.equal(describe(unanswered('$JS.API.DIRECT.GET.KV_stock.$KV.stock.kettles')), ofBucket + ofGet);
  assert.equal(describe(notEnabled('$KV.stock.kettles')), ofBucket);
  assert.equal(describe(notEnabled('$O.stock.M.a2V0dGxl')), ofBucket);
  assert.equal(describe(unanswered('$JS.hub.API.DIRECT.GET.ORDERS')), ofStream + ofGet);
  assert.equal(describe(unanswered('$JS.API.CONSUMER.MSG.NEXT.ORDERS.worker')), ofStream);
});

test('other requests without responders do not speak of a leader', () => {
  assert.equal(describe(unanswered('orders.new')), 'no client answers on this subject');
  assert.equal(describe(notEnabled('$JS.API.INFO')), 'JetStream is not enabled on this server');
});
