/** Reads the rendered Kubernetes manifests for tests: resources by kind and name, and what each refers to. */
import { readFileSync, readdirSync } from 'node:fs';
import { basename, join } from 'node:path';
import { parseAllDocuments } from 'yaml';
import { RENDERED } from '../../scripts/manifest-inputs.ts';

export type Labels = Readonly<Record<string, string>>;

export interface Probe {
  readonly httpGet: { readonly path: string; readonly port: string };
  readonly periodSeconds: number;
  readonly timeoutSeconds: number;
  readonly failureThreshold: number;
}

interface KeyReference {
  readonly name: string;
  readonly key: string;
}

export interface Container {
  readonly name: string;
  readonly image: string;
  readonly command?: readonly string[];
  readonly args?: readonly string[];
  readonly envFrom?: readonly { readonly secretRef: { readonly name: string; readonly optional?: boolean } }[];
  readonly env?: readonly {
    readonly name: string;
    readonly value?: string;
    readonly valueFrom?: { readonly secretKeyRef?: KeyReference; readonly fieldRef?: object };
  }[];
  readonly ports?: readonly { readonly name: string; readonly containerPort: number }[];
  readonly volumeMounts?: readonly { readonly name: string; readonly mountPath: string }[];
  readonly startupProbe?: Probe;
  readonly readinessProbe?: Probe;
  readonly livenessProbe?: Probe;
  readonly resources: { readonly requests: Labels; readonly limits: Labels };
  readonly securityContext: object;
}

export interface PodSpec {
  readonly containers: readonly Container[];
  readonly terminationGracePeriodSeconds?: number;
  readonly securityContext: object;
  readonly serviceAccountName?: string;
  readonly imagePullSecrets?: readonly { readonly name: string }[];
  readonly nodeSelector?: Labels;
  readonly tolerations?: readonly object[];
  readonly volumes?: readonly {
    readonly name: string;
    readonly configMap?: { readonly name: string };
    readonly secret?: { readonly secretName: string };
    readonly persistentVolumeClaim?: { readonly claimName: string };
  }[];
}

export interface PodTemplate {
  readonly metadata: { readonly labels: Labels };
  readonly spec: PodSpec;
}

export interface Resource {
  readonly apiVersion: string;
  readonly kind: string;
  readonly metadata: { readonly name: string; readonly namespace?: string; readonly labels?: Labels };
  readonly spec?: Readonly<Record<string, unknown>>;
  readonly data?: Labels;
}

/** One rendered overlay, or the chart with one set of values. */
export class Rendered {
  readonly name: string;
  readonly resources: readonly Resource[];

  constructor(name: string, text: string) {
    this.name = name;
    this.resources = parseAllDocuments(text)
      .map((document) => document.toJS() as Resource | null)
      .filter((resource) => resource !== null);
  }

  ofKind(kind: string): readonly Resource[] {
    return this.resources.filter((resource) => resource.kind === kind);
  }

  names(kind: string): readonly string[] {
    return this.ofKind(kind).map(({ metadata }) => metadata.name);
  }

  /** Of everything that runs pods. */
  pods(): readonly { readonly owner: Resource; readonly template: PodTemplate }[] {
    return this.resources.flatMap((owner) => {
      const job = owner.spec?.['jobTemplate'] as { readonly spec: { readonly template: PodTemplate } } | undefined;
      if (owner.kind === 'Pod') return [{ owner, template: owner as unknown as PodTemplate }];
      const template = job?.spec.template ?? (owner.spec?.['template'] as PodTemplate | undefined);
      return template === undefined ? [] : [{ owner, template }];
    });
  }

  get backupJob(): PodTemplate {
    return this.pods().find(({ owner }) => owner.kind === 'CronJob')!.template;
  }

  /** The servers themselves. */
  get servers(): { readonly owner: Resource; readonly template: PodTemplate } {
    return this.pods().find(({ owner }) => owner.kind === 'StatefulSet')!;
  }
}

export function renderedAs(name: string): Rendered {
  return new Rendered(name, readFileSync(join(RENDERED, `${name}.yaml`), 'utf8'));
}

export function allRendered(): readonly Rendered[] {
  return readdirSync(RENDERED)
    .filter((file) => file.endsWith('.yaml'))
    .map((file) => renderedAs(basename(file, '.yaml')));
}
