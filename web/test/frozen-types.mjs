// Checks that @madang/chat still exports the types of its releases, which apps depend on. Additions are allowed.
// With --update DIR it adds the types of the web folder of a release instead; TestFrozen -update runs that.
import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import ts from 'typescript'

const web = fileURLToPath(new URL('..', import.meta.url))
const file = join(web, '../internal/test/frozen/testdata/types.txt')
const release = process.argv[2] === '--update' ? process.argv[3] : undefined

// Apps make the values of these types themselves.
const inputs = ['Options', 'Client', 'Draft', 'Login']

const index = join(release ?? web, 'client/src/index.ts')
const program = ts.createProgram([index], { strict: true, module: ts.ModuleKind.ESNext, moduleResolution: ts.ModuleResolutionKind.Bundler, types: [] })
const checker = program.getTypeChecker()
const printer = ts.createPrinter({ removeComments: true })
const print = (node) => printer.printNode(ts.EmitHint.Unspecified, node, node.getSourceFile()).replace(/\s+/g, ' ').replaceAll("'", '"')

// rows maps each fact, as "place = value", to whether it breaks apps if it is new at an old place.
const rows = new Map()
const add = (place, value, breaks = false) => rows.set(`${place} = ${value}`, breaks)
const has = (node, flags) => (ts.getCombinedModifierFlags(node) & flags) !== 0

/** addType adds the rows of a type. isInput says that apps provide its values. */
function addType(place, node, isInput) {
  if (ts.isParenthesizedTypeNode(node)) addType(place, node.type, isInput)
  else if (ts.isUnionTypeNode(node)) for (const choice of node.types) addType(place, choice, isInput)
  else if (ts.isTypeLiteralNode(node)) addMembers(place, 'object', node, isInput)
  else if (ts.isFunctionTypeNode(node)) addSignature(place, node, isInput)
  else if (ts.isArrayTypeNode(node)) addGeneric(place, 'Array', [node.elementType], isInput)
  else if (node.operator === ts.SyntaxKind.ReadonlyKeyword && node.type.elementType) addGeneric(place, 'ReadonlyArray', [node.type.elementType], isInput)
  else if (node.typeArguments) addGeneric(place, print(node.typeName ?? node.expression), node.typeArguments, isInput)
  else add(place, print(node), !isInput && !print(node).startsWith('"')) // a result may get more names, but no other type
}

function addGeneric(place, name, types, isInput) {
  add(place, name, !isInput)
  types.forEach((type, i) => addType(`${place} ${name}<${i}>`, type, isInput))
}

function addSignature(place, node, isInput) {
  add(place, 'function', !isInput)
  addTypeParameters(place, node)
  node.parameters.forEach((parameter, i) => addValue(`${place} (${parameter.dotDotDotToken ? '...' : ''}${i})`, parameter, !isInput))
  if (!ts.isConstructorDeclaration(node)) addType(`${place} result`, declaredType(place, node), isInput)
}

function addTypeParameters(place, node) {
  node.typeParameters?.forEach((parameter, i) => add(`${place} <${i}>`, print(parameter), !parameter.default))
}

function addMembers(place, kind, node, isInput) {
  add(place, kind, !isInput)
  for (const member of node.members) {
    if (ts.isConstructorDeclaration(member)) addSignature(`${place} new`, member, isInput)
    else if (!has(member, ts.ModifierFlags.NonPublicAccessibilityModifier) && !ts.isPrivateIdentifier(member.name)) {
      addValue(`${place} .${print(member.name)}`, member, isInput)
    }
  }
}

/** addValue adds a member or a parameter. Apps may leave out more inputs later, and may get more results. */
function addValue(place, node, isInput) {
  const isOptional = Boolean(node.questionToken ?? node.dotDotDotToken ?? (ts.isParameter(node) ? node.initializer : undefined))
  add(`${place} is`, isOptional ? 'optional' : 'required', isInput && !isOptional)
  if (ts.isPropertySignature(node) && !has(node, ts.ModifierFlags.Readonly)) add(`${place} is`, 'writable')
  if (node.parameters && !ts.isGetAccessor(node)) addSignature(place, node, isInput)
  else addType(place, declaredType(place, node), isInput)
}

function declaredType(place, node) {
  if (!node.type) throw new Error(`${place} is exported, so it must declare its type`)
  return node.type
}

for (const symbol of checker.getExportsOfModule(checker.getSymbolAtLocation(program.getSourceFile(index)))) {
  const { name } = symbol
  for (const node of (symbol.flags & ts.SymbolFlags.Alias ? checker.getAliasedSymbol(symbol) : symbol).declarations) {
    if (ts.isFunctionDeclaration(node)) addSignature(name, node, false)
    else if (node.members) addMembers(name, ts.isClassDeclaration(node) ? 'class' : 'object', node, inputs.includes(name))
    else addType(name, declaredType(name, node), inputs.includes(name))
    addTypeParameters(name, node)
    for (const base of node.heritageClauses?.flatMap(({ types }) => types) ?? []) addType(`${name} extends`, base, false)
  }
}

const frozen = readFileSync(file, 'utf8').split('\n').filter(Boolean)
const facts = new Set(frozen.map((row) => row.split(' ## ')[0])) // a reason after ## marks a row that no longer holds
const added = [...rows.keys()].filter((row) => !facts.has(row))
if (release) {
  writeFileSync(file, [...frozen, ...added].sort().join('\n') + '\n')
} else {
  const placeOf = (row) => row.split(' = ')[0]
  const places = new Set(frozen.map(placeOf))
  const faults = [
    ...frozen.filter((row) => !row.includes(' ## ') && !rows.has(row)).map((row) => `${row}: this does not hold any more`),
    ...added.filter((row) => rows.get(row) && places.has(placeOf(row).replace(/ (\S+ is|<\d+>)$/, '')))
      .map((row) => `${row}: this is new, and older apps do not expect it`),
  ]
  if (faults.length > 0) {
    console.error(`${faults.join('\n')}\nApps depend on the types of @madang/chat: keep the old form beside the new one, and make new inputs optional.`)
    process.exitCode = 1
  }
}
