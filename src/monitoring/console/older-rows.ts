/** Converts rows to and from the form of 0.12.0, which has no codes, and one condition for a consumer. */
import type { Row } from './view-request.ts';

interface OlderCondition {
  readonly severity: string;
  readonly label: string;
  readonly advice?: string;
}

interface Fields {
  readonly conditions?: readonly OlderCondition[];
  readonly condition?: OlderCondition;
  readonly activity?: string;
  readonly reasons?: readonly string[];
  readonly isFull?: boolean;
}

/** Adds the fields that a console of 0.12.0 needs. */
export function forOlderPeer(row: Row): Row {
  const { conditions, activity } = row as Fields;
  if (conditions === undefined) return row;
  const reasons = conditions.map(({ label }) => label);
  return { ...row, reasons, condition: conditions[0] ?? { severity: 'good', label: activity } };
}

export function fromOlderPeer(row: Row): Row {
  const { condition, reasons, isFull, conditions = condition && [condition], activity } = row as Fields;
  const labels = reasons && [...reasons, ...(isFull === true ? ['storage is full'] : [])];
  const found = conditions ?? labels?.map((label) => ({ severity: 'bad', label }));
  if (found === undefined) return row;
  const coded = found.flatMap((each) => (each.severity === 'good' ? [] : [{ code: 'unknown', advice: '', ...each }]));
  return { ...row, conditions: coded, activity: activity ?? condition?.label };
}
