/**
 * Finds the small mistakes that could be made in a file of the server, and writes them into its text as switches. So one
 * bundle holds all mutants of a campaign, and a process turns one of them on (switches.ts).
 */
import * as ts from 'typescript/ast';

export interface Mutation {
  /** Relative to src/. */
  readonly path: string;
  readonly line: number;
  /** The part [start, end) of the text that is replaced. */
  readonly start: number;
  readonly end: number;
  readonly what: string;
  /** The replacement, in which `ID` stands for the mutant's number. */
  readonly switched: string;
}

const Syntax = ts.SyntaxKind;
const OTHER_COMPARISON: Readonly<Record<string, string | undefined>> = {
  ...{ '<': '<=', '<=': '<', '>': '>=', '>=': '>' },
  ...{ '===': '!==', '!==': '===' },
};
/** Calls that only watch the server. A mistake in them breaks no promise. */
const OBSERVING = /^invariant$|\b(logger|metrics)\??\./i;

export function mutationsOf(path: string, file: ts.SourceFile): Mutation[] {
  const found: Mutation[] = [];
  const visit = (node: ts.Node, isInFunction: boolean): void => {
    const call = ts.isExpressionStatement(node) ? node.expression : node;
    if (ts.isCallExpression(call) && OBSERVING.test(call.expression.getText())) return;
    if (ts.isThrowStatement(node) || ts.isTypeNode(node)) return;
    for (const [part, what, switched] of isInFunction ? mistakesIn(node) : []) {
      const [start, end] = [part.getStart(), part.end];
      found.push({ path, line: file.getLineAndCharacterOfPosition(start).line + 1, start, end, what, switched });
    }
    node.forEachChild((child) => {
      visit(child, isInFunction || ts.isFunctionLike(node));
    });
  };
  visit(file, false);
  return found;
}

type Mistake = readonly [part: ts.Node, what: string, switched: string];

function mistakesIn(node: ts.Node): Mistake[] {
  const text = (): string => node.getText();
  if (ts.isExpressionStatement(node) && !text().startsWith('super(')) {
    return [[node, `leave out \`${brief(node)}\``, `{ if (mutant(ID, true, false)) ${text()} }`]];
  }
  if (ts.isIfStatement(node)) return [forced(node.expression, false)];
  if (ts.isConditionalExpression(node)) return [forced(node.condition, false), forced(node.condition, true)];
  if (ts.isBinaryExpression(node)) return mistakesInOperation(node);
  if (node.kind === Syntax.TrueKeyword || node.kind === Syntax.FalseKeyword) {
    return [[node, `negate \`${text()}\` in \`${brief(node.parent)}\``, `mutant(ID, ${text()}, !${text()})`]];
  }
  if (ts.isCallExpression(node) && /^Math\.(min|max)$/.test(node.expression.getText())) {
    const [was, other] = node.expression.getText() === 'Math.min' ? ['min', 'max'] : ['max', 'min'];
    const both = `((...all) => mutant(ID, Math.${was}(...all), Math.${other}(...all)))`;
    return [[node.expression, `${other} in \`${brief(node)}\``, both]];
  }
  return [];
}

function mistakesInOperation(node: ts.BinaryExpression): Mistake[] {
  const { left, right } = node;
  const operator = node.operatorToken.getText();
  const other = OTHER_COMPARISON[operator];
  if (other !== undefined) {
    const both = `((a, b) => mutant(ID, a ${operator} b, a ${other} b))(${left.getText()},${right.getFullText()})`;
    return [[node, `${other} in \`${brief(node)}\``, both]];
  }
  if (operator === '&&' || operator === '||') return [left, right].map((operand) => forced(operand, operator === '&&'));
  const isStep = (operator === '+' || operator === '-') && right.getText() === '1';
  return isStep ? [[right, `no ${operator} 1 in \`${brief(node)}\``, 'mutant(ID, 1, 0)']] : [];
}

function forced(condition: ts.Expression, value: boolean): Mistake {
  const both = `((is) => mutant(ID, is, Boolean(is) === ${value} ? is : ${value}))(${condition.getText()})`;
  return [condition, `\`${brief(condition)}\` is always ${value}`, both];
}

function brief(node: ts.Node): string {
  const text = node.getText().replace(/\s+/g, ' ');
  return text.length > 90 ? `${text.slice(0, 89)}…` : text;
}

/** `mutants`: those of this file, by their numbers. None may overlap another. */
export function withSwitches(text: string, mutants: readonly (readonly [id: number, mutation: Mutation])[]): string {
  return mutants
    .toSorted(([, a], [, b]) => b.start - a.start)
    .reduce((edited, [id, { start, end, switched }]) => {
      return edited.slice(0, start) + switched.replace('mutant(ID', `globalThis.mutant(${id}`) + edited.slice(end);
    }, text);
}
