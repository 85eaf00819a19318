// Finds the uses of features that a browser at the floor lacks.

import type { Node } from 'typescript/ast';
import {
  isBindingElement, isCallExpression, isIdentifier, isJsxAttribute, isJsxOpeningElement, isJsxSelfClosingElement, isNewExpression,
  isObjectBindingPattern, isPropertyAccessExpression, isStringLiteral, isTypeNode,
} from 'typescript/ast/is';
import { API } from 'typescript/sync';
import type { Checker, Type } from 'typescript/sync';
import { missingApis, missingMarkup, missingStyles } from './features.ts';

/** `owner` is '' for a global. `detail` is an option, an algorithm or a property of the result. */
interface Feature { readonly path: string; readonly owner: string; readonly detail: RegExp | null }

/** By the name that a use has in the source. An event has the name of its handler. */
const features = new Map<string, Feature[]>();
for (const path of missingApis) {
  const [first = '', member, ...rest] = path.replace(/^(Intl|WebAssembly)\.(?=\w+\.)/, '').split('.');
  const name = member?.replace(/_static$/, '').replace(/^(.*)_event$/, 'on$1') ?? first;
  const word = rest.at(-1)?.replace(/^(options|init|configuration|return_object_property)_|_(parameter|option|constraint)$/g, '');
  features.set(name, [...features.get(name) ?? [], { path, owner: name === first ? '' : first, detail: word ? new RegExp(`\\b${word}\\b`, 'i') : null }]);
}

function listTypeNames(checker: Checker, type: Type | undefined): string[] {
  if (!type) return [];
  if (type.isUnionType() || type.isIntersectionType()) return type.getTypes().flatMap((part) => listTypeNames(checker, part));
  const symbol = checker.getApparentType(type)?.getSymbol();
  if (!symbol?.declarations.some(({ path }) => isLibrary(path))) return type.getAliasTypeArguments().flatMap((part) => listTypeNames(checker, part));
  const declared = checker.getDeclaredTypeOfSymbol(symbol);
  const parts = declared.isClassOrInterface() ? checker.getBaseTypes(declared) : type.getAliasTypeArguments();
  return [symbol.name.replace(/^Readonly|Constructor$/, ''), ...parts.flatMap((part) => listTypeNames(checker, part))];
}

const isLibrary = (path: string): boolean => /\/lib\.[\w.]+\.d\.ts$/.test(path);

/** Returns the expression or the destructuring pattern whose member an identifier names. */
function findObject(node: Node): Node | undefined {
  const { parent } = node;
  if (isPropertyAccessExpression(parent) && parent.name === node) return parent.expression;
  return isBindingElement(parent) && isObjectBindingPattern(parent.parent) && (parent.propertyName ?? parent.name) === node ? parent.parent : undefined;
}

/** Returns the interfaces that an identifier may be a member of. */
function listOwners(checker: Checker, node: Node): string[] {
  const object = findObject(node);
  if (object) {
    const names = [object.getText(), ...listTypeNames(checker, checker.getTypeAtLocation(object))];
    return names.includes('Window') || names.includes('globalThis') ? ['', 'Window'] : names;
  }
  return checker.getSymbolAtLocation(node)?.declarations.some(({ path }) => isLibrary(path)) ? ['', 'Window'] : [];
}

function findFeatures(checker: Checker, node: Node): Feature[] {
  if (!isIdentifier(node)) return [];
  const call = (isPropertyAccessExpression(node.parent) ? node.parent : node).parent;
  const isCall = isCallExpression(call) || isNewExpression(call);
  const event = isCall && node.text === 'addEventListener' ? call.arguments?.[0] : undefined;
  const candidates = features.get(event && isStringLiteral(event) ? `on${event.text}` : node.text)?.filter(({ path, detail }) =>
    !detail || (isCall && detail.test((path.includes('.return_') ? node.getSourceFile() : call).getText()))) ?? [];
  const owners = candidates.length > 0 ? listOwners(checker, node) : [];
  return candidates.filter(({ owner }) => owners.includes(owner));
}

/** Returns the missing element, attributes, keywords and events of a JSX tag. A component may pass its attributes on. */
function findMarkup(node: Node): string[] {
  if (!isJsxOpeningElement(node) && !isJsxSelfClosingElement(node)) return [];
  const tag = node.tagName.getText();
  const names = node.attributes.properties.filter(isJsxAttribute).flatMap(({ name, initializer }) => {
    const key = name.getText().toLowerCase();
    return initializer && isStringLiteral(initializer) ? [key, `${key}.${initializer.text}`, `${key}_${initializer.text}`] : [key];
  });
  const paths = [`elements.${tag}`, ...names.flatMap((name) => [`elements.${tag}.${name}`, `global_attributes.${name}`])];
  const owners = new RegExp(`^(HTML(${tag.replace(/^(audio|video)$/, '$1|Media')})?)?Element$`, 'i');
  const members = names.flatMap((name) => features.get(name.replace(/(?<!pointer)capture$/, '')) ?? []);
  return [
    ...paths.map((path) => `html.${path}`).filter((path) => missingMarkup.has(path)),
    ...members.filter(({ path, owner }) => path.endsWith('_event') && owners.test(owner)).map(({ path }) => path),
  ];
}

/** Returns the missing features that a TypeScript project uses, each with the file. */
export function scanProject(configFile: string): [feature: string, file: string][] {
  const api = new API();
  try {
    const { program, checker, parsedCommandLine } = api.createSnapshot({ openProjects: [configFile] }).getProjects()[0]!;
    const uses: [string, string][] = [];
    for (const file of parsedCommandLine.fileNames.filter((name) => !name.endsWith('.d.ts'))) {
      const visit = (node: Node): void => {
        for (const { path } of findFeatures(checker, node)) uses.push([path, file]);
        for (const path of findMarkup(node)) uses.push([path, file]);
        if (!isTypeNode(node)) node.forEachChild(visit);
      };
      program.getSourceFile(file)?.forEachChild(visit);
    }
    return uses;
  } finally {
    api.close();
  }
}

/** Returns the missing properties, keywords, functions, selectors and at-rules of a style sheet. */
export function scanStyles(css: string): string[] {
  const collect = (pattern: RegExp, ...paths: string[]): string[] =>
    [...css.matchAll(pattern)].flatMap((match) => paths.map((path) => `css.${path.replace(/\$(\d)/g, (_, group: string) => match[Number(group)]!)}`));
  return [
    ...collect(/(?<![\w-])([a-z][\w-]*): ([\w-]*)/g, 'properties.$1', 'properties.$1.$2'),
    ...collect(/([\w-]+)\(/g, 'types.$1', 'types.color.$1'),
    ...collect(/:([a-z][\w-]*)/g, 'selectors.$1'),
    ...collect(/@([\w-]+)/g, 'at-rules.$1'),
  ].filter((path) => missingStyles.has(path));
}
