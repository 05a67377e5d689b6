import assert from 'node:assert/strict';
import { PassThrough } from 'node:stream';
import { describe, test } from 'node:test';
import { text } from 'node:stream/consumers';
import { setImmediate } from 'node:timers/promises';
import {
  chart,
  facts,
  forTerminal,
  harmlessLine,
  NO_STYLE,
  Output,
  ProgressBar,
  progressLine,
  styleFor,
  table,
} from '../../src/tool/output/index.ts';
import { bufferedText } from '../harness/buffered-text.ts';

interface Row {
  readonly name: string;
  readonly count: string;
}

const COLUMNS = [
  { title: 'Name', cell: ({ name }: Row) => name },
  { title: 'Count', align: 'right', cell: ({ count }: Row) => count },
] as const;

describe('tables', () => {
  test('columns are as wide as their widest cell, with numbers aligned right', () => {
    const rows = [
      { name: 'a', count: '1' },
      { name: 'longer', count: '1,000,000' },
    ];
    assert.equal(table(COLUMNS, rows, NO_STYLE), 'Name        Count\na               1\nlonger  1,000,000\n');
  });

  test('colour codes do not count as width', () => {
    const style = styleFor(true, {});
    const rows = [
      { name: style.bad('x'), count: '1' },
      { name: 'y', count: '2' },
    ];
    const lines = table(COLUMNS, rows, NO_STYLE).split('\n');
    assert.equal(lines[1], `${style.bad('x')}         1`);
    assert.equal(lines[2], 'y         2');
  });

  test('on a narrow terminal the widest texts are shortened, but no numbers', () => {
    const rows = [
      { name: 'x'.repeat(50), count: '1,000,000' },
      { name: 'short', count: '2' },
    ];
    const lines = table(COLUMNS, rows, NO_STYLE, 40).trimEnd().split('\n');
    assert.deepEqual(lines, [`Name${' '.repeat(31)}Count`, `${'x'.repeat(28)}…  1,000,000`, `short${' '.repeat(34)}2`]);
    assert.equal(table(COLUMNS, rows, NO_STYLE, 5).split('\n')[1], `${'x'.repeat(19)}…  1,000,000`);
  });

  test('wide and combining characters are counted with their visible width', () => {
    const rows = ['日本語', 'e\u0301te\u0301', '👩‍👩‍👧', 'ab'].map((name) => ({ name, count: '1' }));
    assert.equal(
      table(COLUMNS, rows, NO_STYLE),
      'Name    Count\n日本語      1\ne\u0301te\u0301         1\n👩‍👩‍👧          1\nab          1\n',
    );
    assert.equal(
      table(COLUMNS, [{ name: '日'.repeat(20), count: '1' }], NO_STYLE, 20).split('\n')[1],
      `${'日'.repeat(9)}…       1`,
    );
  });

  test('control characters in texts of other users are replaced', () => {
    assert.equal(harmlessLine('a\u001b[2Jb\tc\nd\u009be\u007f'), 'a␛[2Jb␉c␊d\ufffde␡');
    const row = { name: 'a\nb', count: '\u001b]0;title\u0007' };
    assert.equal(table(COLUMNS, [row], NO_STYLE).split('\n')[1], 'a␊b   ␛]0;title␇');
  });

  test('facts are aligned, and undefined ones are left out', () => {
    const sections = [
      { title: 'One', facts: [['A', '1'] as const, ['Longer', '2'] as const, ['None', undefined] as const] },
      { title: 'Empty', facts: [] },
    ];
    assert.equal(facts(sections, NO_STYLE), 'One\n  A:      1\n  Longer: 2\n');
  });
});

test('colours are used only on a terminal without NO_COLOR', () => {
  const bold = (isTerminal: boolean, env: NodeJS.ProcessEnv): string => styleFor(isTerminal, env).bold('x');
  assert.equal(forTerminal(bold(true, {})), '\u001b[1mx\u001b[22m');
  assert.equal(forTerminal(bold(true, { NO_COLOR: '' })), '\u001b[1mx\u001b[22m');
  assert.equal(bold(true, { NO_COLOR: '1' }), 'x');
  assert.equal(bold(true, { TERM: 'dumb' }), 'x');
  assert.equal(bold(false, {}), 'x');
});

test('with --json one document, or one for each line, is printed', async () => {
  for (const json of [true, false]) {
    const destination = new PassThrough();
    const output = new Output({ json, style: NO_STYLE, destination });
    await output.say('for people');
    await output.document({ a: 1 }, () => 'text\n');
    await output.item({ b: 2 }, () => 'line\n');
    destination.end();
    assert.equal(await text(destination), json ? '{\n  "a": 1\n}\n{"b":2}\n' : 'for people\ntext\nline\n');
  }
});

describe('progress bars', () => {
  test('a progress bar shows percentage, amount and rate', () => {
    const half = progressLine({ label: 'S', total: 2048, unit: 'bytes' }, 1024, 2);
    assert.equal(half, `S ${'█'.repeat(10)}${'░'.repeat(10)} 50%  1 KiB of 2 KiB  512 B/s  2s left`);
    assert.equal(progressLine({ label: 'S', total: undefined, unit: 'messages' }, 3000, 1), 'S 3,000  3,000/s');
  });

  test('without a terminal no progress bar is drawn', () => {
    const destination = Object.assign(new PassThrough(), { isTTY: false }) as unknown as NodeJS.WriteStream;
    const progress = new ProgressBar({ label: 'x', total: 1, unit: 'messages', visible: true, destination });
    progress.add(1);
    progress.end();
    assert.equal((destination as unknown as PassThrough).readableLength, 0);
  });

  test('on a terminal the progress bar is drawn, and cleared at the end', () => {
    const destination = Object.assign(new PassThrough(), { isTTY: true }) as unknown as NodeJS.WriteStream;
    const progress = new ProgressBar({ label: 'x', total: 1, unit: 'messages', visible: true, destination });
    progress.add(1);
    progress.end();
    const drawn = bufferedText(destination);
    assert.ok(drawn.startsWith(`\r\u001b[Kx ${'█'.repeat(20)} 100%`));
    assert.ok(drawn.endsWith('\r\u001b[K'));
  });
});

test('a chart shows the last values, the newest at the right, on a scale from 0', () => {
  const options = { title: 'Rate', columns: 10, rows: 2, format: String };
  assert.equal(chart([1, 2, 4], options), 'Rate\n4 ┤  █\n0 ┤▄██\n');
  assert.equal(chart([0, 0], options), 'Rate\n0 ┤\n0 ┤\n');
  assert.equal(chart([4, ...Array<number>(7).fill(2)], options).split('\n')[2], `0 ┤${'█'.repeat(7)}`);
});

test("a terminal gets this program's colours, and no control character of another user, however it is written", async () => {
  const written: string[] = [];
  const destination = (isTTY: boolean) =>
    Object.assign(
      new PassThrough().on('data', (chunk: Buffer) => written.push(chunk.toString())),
      { isTTY },
    );
  const hostile = 'a\u001b[8m\u001b]0;title\u0007\rb\u009b\u202e';
  const shown = 'a␛[8m␛]0;title␇␍b\ufffd\ufffd';
  const style = styleFor(true, {});
  const terminal = new Output({ json: false, style, destination: destination(true) });
  await terminal.write(Buffer.from(`${hostile}\r\n`));
  await terminal.say(style.bold(hostile));
  await terminal.write(terminal.table([{ title: 'Name', cell: String }], [hostile], ''));
  await new Output({ json: false, style, destination: destination(false) }).write(Buffer.from(hostile));
  await setImmediate();
  const bold = (text: string): string => `\u001b[1m${text}\u001b[22m`;
  assert.deepEqual(written, [`${shown}\r\n`, `${bold(shown)}\n`, `${bold('Name')}\n${shown}\n`, hostile]);
});
