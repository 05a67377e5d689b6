/** Shows the configuration of a stream or consumer as a list, and edits it in a dialog. */
import type { Config, Edited, Saved } from '../shapes.ts';
import { element, factItems, input, labelled, messageOf, type ShownFact } from './elements.ts';
import { askAndAct, type Needs } from './server.ts';
import { formatDuration, readSetting, writeSetting, type Setting } from './settings.ts';

/** Fields that the API gives in nanoseconds. */
const DURATIONS: ReadonlySet<string> = new Set([
  ...['max_age', 'duplicate_window', 'subject_delete_marker_ttl', 'ack_wait', 'backoff', 'idle_heartbeat'],
  ...['inactive_threshold', 'max_expires', 'priority_timeout'],
]);
/** Keys of the metadata that the server adds. */
const SERVER_KEY = /^_(nats|millrace)\./;

/** Returns the children of a `dl` with the fields that are set, under their names in the API. */
export function configItems({ metadata = {}, ...members }: Config): HTMLElement[] {
  const keys = Object.entries(metadata as Config).filter(([key]) => !SERVER_KEY.test(key));
  return factItems(
    [...Object.entries(members), ...keys].map(([name, value]): ShownFact => [name, written(name, value)]),
  );
}

/** Returns undefined for a value that means "off" or "no limit". */
function written(name: string, value: unknown): string | undefined {
  if (value === false || value === 0 || value === -1 || value === null) return undefined;
  if (Array.isArray(value)) return value.map((each) => written(name, each)).join(', ');
  if (typeof value === 'number' && DURATIONS.has(name)) return formatDuration(value);
  const text = typeof value === 'string' ? value : JSON.stringify(value);
  return text === '{}' ? undefined : text;
}

/** Returns the notice for a stream or consumer that was saved. */
export function savedText(name: string, saved: Saved, done: 'created' | 'changed'): string {
  const { isChanged, remark } = saved;
  const unchanged = done === 'created' ? 'exists already, with this configuration' : 'stays as it was';
  return withOutcome(
    `${name} ${isChanged ? `is ${done}` : unchanged}${remark === undefined ? '' : `: ${remark}`}`,
    saved,
  );
}

export function withOutcome(done: string, { outcome }: Edited): string {
  return outcome === undefined ? done : `${done.replace(/\.$/, '')}. ${outcome}`;
}

export interface Editing {
  readonly title: string;
  readonly config: Config;
  readonly isNew: boolean;
  readonly needs: Needs;
  /** The settings that get an input. All others can be changed in the JSON. */
  readonly settings: readonly Setting[];
  /** Resolves with the notice to show. */
  readonly save: (config: Config, consent: string) => Promise<string>;
}

/** Opens the editor. The JSON is the configuration: an input changes its field there, and follows it. */
export function editConfig({ title, config, isNew, needs, settings, save }: Editing): Promise<void> {
  const json = element('textarea', { rows: 14, spellcheck: 'false' });
  const controls = settings.map((setting) => ({ setting, control: controlOf(setting, isNew) }));
  const current = (): Config => {
    const value = JSON.parse(json.value) as unknown;
    if (typeof value !== 'object' || value === null || Array.isArray(value)) throw new Error('Expected a JSON object');
    return value as Config;
  };
  const fillFields = (): void => {
    const edited = current();
    for (const { setting, control } of controls) {
      control.value = readSetting(edited, setting);
      control.setCustomValidity('');
    }
  };
  for (const { setting, control } of controls) {
    onInput(control, () => {
      json.value = JSON.stringify(writeSetting(current(), setting, control.value.trim()), undefined, 2);
    });
  }
  onInput(json, fillFields);
  json.value = JSON.stringify(config, undefined, 2);
  fillFields();
  const whole = element('details', {}, element('summary', {}, 'All settings'), labelled('Configuration as JSON', json));
  json.addEventListener('invalid', () => (whole.open = true));
  const fields = controls.map(({ setting, control }) => labelled(setting.title, control));
  return askAndAct({
    title,
    needs,
    fields: [element('div', { class: 'fields' }, ...fields), whole],
    confirm: isNew ? 'Create' : 'Save',
    isWide: true,
    submit: (consent) => save(current(), consent),
  });
}

type Control = HTMLInputElement | HTMLSelectElement | HTMLTextAreaElement;

function controlOf({ choices, hint, isFixed, isRequired }: Setting, isNew: boolean): Control {
  const common = { disabled: isFixed === true && !isNew, required: isRequired === true };
  if (choices === undefined) return input({ ...common, placeholder: hint });
  return element('select', common, ...choices.map((choice) => element('option', { value: choice }, choice || 'no')));
}

/** Calls `apply` after each change. While it throws, the form can't be submitted, and the browser shows why. */
function onInput(control: Control, apply: () => void): void {
  control.addEventListener('input', () => {
    try {
      apply();
      control.setCustomValidity('');
    } catch (error) {
      control.setCustomValidity(messageOf(error));
    }
  });
}
