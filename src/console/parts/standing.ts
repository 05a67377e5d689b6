/** Shows how the subject of a page stands: its conditions with their advice, or why there is nothing to show. */
import type { Condition, StreamRow } from '../shapes.ts';
import type { StreamName } from './addresses.ts';
import { adviceBoxes, conditionChips, element, update } from './elements.ts';
import { tie } from './identity.ts';
import { view } from './server.ts';

export class Standing {
  /** The page puts the chips beside its title. */
  readonly chips = element('span');
  /** The page puts the advice below its title. */
  readonly advice = element('div', {}, element('p', { class: 'faint' }, 'Loading …'));

  /** `whenNone`: the word for a subject without conditions. */
  show(conditions: readonly Condition[], whenNone?: string): void {
    update(this.chips, conditionChips(conditions, whenNone));
    update(this.advice, ...adviceBoxes(conditions));
  }

  /** `doubt`: why the subject may exist all the same. */
  showMissing(noun: string, doubt: string | undefined): void {
    const text =
      doubt === undefined ? `There is no such ${noun}.` : `This ${noun} is unknown for now, because ${doubt}.`;
    update(this.chips);
    update(this.advice, element('p', { class: doubt !== undefined && 'advice warn' }, text));
  }

  /** Fetches the figures of a stream, shows its standing, and ties `name` to it. Undefined: it was not found. */
  async followStream(name: StreamName, noun = 'stream'): Promise<StreamRow | undefined> {
    const { rows, doubt } = await view('streams', name);
    const [row] = rows;
    tie(name, row);
    if (row === undefined) this.showMissing(noun, doubt);
    else this.show(row.conditions);
    return row;
  }
}
