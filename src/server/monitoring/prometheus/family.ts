/** Owns the description of a metric: name, help, type, labels, and where its values come from. */
import type { ServerMetrics } from '../metrics.ts';
import type { MonitoringSources } from '../sources.ts';
import type { Exposition } from './exposition.ts';
import type { Survey } from './survey.ts';

export type MetricType = 'counter' | 'gauge' | 'histogram' | 'summary';

/** The data of one scrape. Everything is collected once. */
export interface Scrape {
  readonly sources: MonitoringSources;
  readonly metrics: ServerMetrics;
  readonly traffic: ReturnType<MonitoringSources['traffic']>;
  readonly survey: Survey;
}

export interface Family {
  readonly name: string;
  readonly help: string;
  readonly type: MetricType;
  /** Names of the labels in its samples. */
  readonly labels: readonly string[];
  readonly write: (scrape: Scrape, samples: Exposition) => void;
}

/** A metric with one value for the whole server. Undefined: it has no value now. */
export function single(
  type: 'counter' | 'gauge',
  name: string,
  help: string,
  value: (scrape: Scrape) => number | undefined,
): Family {
  return {
    name,
    help,
    type,
    labels: [],
    write: (scrape, samples) => {
      const now = value(scrape);
      if (now !== undefined) samples.add('', now);
    },
  };
}

/** A metric with one value for each of a few fixed words. */
export function byWord(
  type: 'counter' | 'gauge',
  name: string,
  options: {
    readonly help: string;
    readonly label: string;
    readonly values: (scrape: Scrape) => Readonly<Record<string, number | undefined>>;
  },
): Family {
  const { help, label, values } = options;
  return {
    name,
    help,
    type,
    labels: [label],
    write: (scrape, samples) => {
      for (const [word, value] of Object.entries(values(scrape))) {
        if (value !== undefined) samples.add(samples.labels([[label, word]]), value);
      }
    },
  };
}
