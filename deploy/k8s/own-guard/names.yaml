apiVersion: builtin
kind: ReplacementTransformer
metadata:
  name: own-guard
replacements:
  - source: { kind: StatefulSet, fieldPath: metadata.namespace }
    targets:
      - select: { kind: ValidatingAdmissionPolicy }
        fieldPaths: [metadata.name]
        options: { delimiter: ., index: 1 }
      - select: { kind: ValidatingAdmissionPolicyBinding }
        fieldPaths: [metadata.name, spec.policyName]
        options: { delimiter: ., index: 1 }
