/**
 * Adds a line to a node's log whenever a timer could not run for a while, so that a rollout knows of a busy machine
 * without asking the server. Node.js loads this file before the executable (--require).
 */
'use strict';

const { writeSync } = require('node:fs');
const { isMainThread } = require('node:worker_threads');

const TICK_MS = 10;
const SHORTEST_HOLD_UP_MS = 50;
const STDOUT = 1;

let lastTickMs = Date.now();

function tick() {
  const nowMs = Date.now();
  if (nowMs - lastTickMs >= SHORTEST_HOLD_UP_MS) writeSync(STDOUT, `held up from ${lastTickMs} until ${nowMs}\n`);
  lastTickMs = nowMs;
}

if (isMainThread) {
  setInterval(tick, TICK_MS).unref();
  process.on('exit', tick);
}
