// Finds the labels of buttons in the source of pages.
import { createRequire } from "node:module";
import type * as Syntax from "typescript";

// The compiler is too large to be bundled with the tests.
const ts: typeof Syntax = createRequire(import.meta.url)("typescript");

type Tag = Syntax.JsxOpeningElement | Syntax.JsxSelfClosingElement;

/** A label that goes on with a value ends with "…". A label that a function computes is not found. */
export function findLabels(sources: string[]): string[] {
  const files = sources.map((text) => ts.createSourceFile("page.tsx", text, ts.ScriptTarget.Latest, true));
  const tags = files.flatMap(descend).filter(ts.isJsxOpeningLikeElement);
  const makers = new Set(["Action", "Form"]);
  // A component that passes its label on makes a button, too.
  for (const maker of makers)
    for (const tag of tags.filter((tag) => tag.tagName.getText() === maker && labelOf(tag)?.getText() === "{label}"))
      makers.add(ts.findAncestor(tag, ts.isFunctionDeclaration)?.name?.text ?? maker);
  const labels = tags.flatMap((tag) => {
    if (makers.has(tag.tagName.getText())) return textsOf(labelOf(tag));
    if (tag.tagName.getText() !== "button") return [];
    return textsOf(labelOf(tag, "aria-label") ?? contentOf(tag)[0]).map((text) =>
      contentOf(tag).length > 1 && !labelOf(tag, "aria-label") ? `${text}…` : text,
    );
  });
  return [...new Set(labels)].filter((label) => /\p{L}/u.test(label));
}

export function isNamed(label: string, tests: string): boolean {
  return label.endsWith("…") ? tests.includes(label.replace(/…+$/, "")) : tests.includes(`"${label}"`);
}

function descend(node: Syntax.Node): Syntax.Node[] {
  const found = [node];
  for (const each of found) each.forEachChild((child) => void found.push(child));
  return found;
}

function labelOf(tag: Tag, name = "label"): Syntax.Node | undefined {
  return tag.attributes.properties.filter(ts.isJsxAttribute).find((each) => each.name.getText() === name)?.initializer;
}

function contentOf(tag: Tag): Syntax.Node[] {
  const children = ts.isJsxOpeningElement(tag) ? tag.parent.children : [];
  return children.filter((child) => (ts.isJsxText(child) ? child.text.trim() : ts.isJsxExpression(child)));
}

function textsOf(node?: Syntax.Node): string[] {
  if (!node) return [];
  if (ts.isStringLiteralLike(node) || ts.isJsxText(node)) return [node.text.trim().replace(/\s+/g, " ")];
  if (ts.isTemplateExpression(node)) return [`${node.head.text.trim()}…`];
  if (ts.isJsxExpression(node) || ts.isParenthesizedExpression(node)) return textsOf(node.expression);
  if (ts.isConditionalExpression(node)) return [...textsOf(node.whenTrue), ...textsOf(node.whenFalse)];
  if (!ts.isIdentifier(node)) return [];
  return descend(ts.findAncestor(node, ts.isFunctionDeclaration) ?? node)
    .filter(ts.isVariableDeclaration)
    .flatMap((variable) => (variable.name.getText() === node.text ? textsOf(variable.initializer) : []));
}
