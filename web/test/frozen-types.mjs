// Checks that the npm packages, the element and the widget's script still have the names and types of their releases.
// Additions are allowed. With --update DIR it adds those of a release's source instead; TestFrozen -update runs that.
import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import ts from 'typescript'
import { textTables } from './text-tables.mjs'

const today = fileURLToPath(new URL('../..', import.meta.url))
const file = join(today, 'internal/test/frozen/testdata/types.txt')
const release = process.argv[2] === '--update' ? process.argv[3] : undefined
const root = release ?? today
const frozen = readFileSync(file, 'utf8').split('\n').filter(Boolean)
const facts = new Set(frozen.map((row) => row.split(' ## ')[0])) // a reason after ## marks a row that no longer holds

// Apps make the values of these types themselves.
const inputs = new RegExp(`(Options|Props|Draft)$|^(${[
  'Client', 'Login', 'LoginSource', 'Attachment', 'DiskFile', 'Vault', 'Shelf', 'ProfileChange', 'Outgoing', 'WebhookHeaders', 'Registration',
  'Phone', 'Databases', 'Database', 'Secrets', 'Lifecycle', 'Notifications', 'PushToken', 'PushTarget', 'Pictures', 'Folder', 'RenderMessage',
  'LoginStore', 'CacheFolder', 'Extensions', 'Card', 'MessageAction', 'Drawing', 'StreamSource',
  'LinkTo', 'MessageRenderer', 'RoomNode', 'Part', 'ScreenListeners',
].join('|')})$`)

// The library returns these types, and apps implement them too. So a new member must be optional.
const implemented = /^(Feed|Events) \.\S+$/

// entries maps each name that apps import to its source file.
const entries = new Map(['web/client', 'mobile'].flatMap((dir) => {
  const { name, exports } = JSON.parse(readFileSync(join(root, dir, 'package.json'), 'utf8'))
  const sourceOf = (to) => join(root, dir, to.default.replace(/dist(.*)js$/, 'src$1ts'))
  return Object.entries(exports).filter(([path]) => path !== './texts/*').flatMap(([path, to]) => [
    [name + path.slice(1), sourceOf(to)],
    ...to['react-native'] ? [[`${name}${path.slice(1)} in React Native`, sourceOf(to['react-native'])]] : [],
  ])
}))
const loader = join(root, 'web/support/loader/loader.ts')
entries.set('/lib/element.js', join(root, 'web/lib/element.ts'))
entries.set('/lib/widget.js', join(root, 'web/lib/widget.ts'))

const texts = textTables(root)

// Other packages stay unresolved, so the rows do not depend on what is installed.
const options = {
  strict: true, module: ts.ModuleKind.ESNext, moduleResolution: ts.ModuleResolutionKind.Bundler, jsx: ts.JsxEmit.Preserve, types: [],
  paths: Object.fromEntries([...entries].map(([name, path]) => [name, [path]])),
}
const host = { ...ts.createCompilerHost(options), fileExists: (path) => !path.includes('/node_modules/') && ts.sys.fileExists(path) }
const program = ts.createProgram([...entries.values(), loader, ...texts.map(({ path }) => path)], options, host)
const checker = program.getTypeChecker()
const printer = ts.createPrinter({ removeComments: true })
const print = (node) => printer.printNode(ts.EmitHint.Unspecified, node, node.getSourceFile()).replace(/\s+/g, ' ').replaceAll("'", '"')

// rows maps each fact, as "place = value", to whether it breaks apps if it is new at an old place.
const rows = new Map()
const add = (place, value, breaks = false) => rows.set(`${place} = ${value}`, breaks)
const has = (node, flags) => (ts.getCombinedModifierFlags(node) & flags) !== 0

/** addType adds the rows of a type. isInput says that apps provide its values. */
function addType(place, node, isInput) {
  noteReferences(node)
  if (ts.isTypeQueryNode(node) && node.parent) addType(place, nodeOf(checker.getTypeFromTypeNode(node)), isInput)
  else if (ts.isParenthesizedTypeNode(node)) addType(place, node.type, isInput)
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
  if (!ts.isConstructorDeclaration(node)) addTypeOf(`${place} result`, node, isInput)
}

function addTypeParameters(place, node) {
  node.typeParameters?.forEach((parameter, i) => add(`${place} <${i}>`, print(parameter), !parameter.default))
}

function addMembers(place, kind, node, isInput) {
  add(place, kind, !isInput)
  for (const member of node.members) {
    if (ts.isConstructorDeclaration(member)) addSignature(`${place} new`, member, isInput)
    else if (!member.name) add(place, print(member))
    else if (ts.isSetAccessor(member)) addTypeOf(`${place} .${print(member.name)} set`, member.parameters[0], true)
    else if (!has(member, ts.ModifierFlags.NonPublicAccessibilityModifier) && !ts.isPrivateIdentifier(member.name)) {
      addValue(`${place} .${print(member.name)}`, member, isInput)
    }
  }
}

/** addValue adds a member or a parameter. Apps may leave out more inputs later, and may get more results. */
function addValue(place, node, isInput) {
  const isOptional = Boolean(node.questionToken ?? node.dotDotDotToken ?? (ts.isParameter(node) ? node.initializer : undefined))
  add(`${place} is`, isOptional ? 'optional' : 'required', (isInput || implemented.test(place)) && !isOptional)
  if (ts.isPropertySignature(node) && !has(node, ts.ModifierFlags.Readonly)) add(`${place} is`, 'writable')
  if (node.parameters && !ts.isGetAccessor(node)) addSignature(place, node, isInput)
  else addTypeOf(place, node, isInput)
}

const nodeOf = (type) => checker.typeToTypeNode(type, undefined, ts.NodeBuilderFlags.NoTruncation | ts.NodeBuilderFlags.InTypeAlias)
const declarationsOf = (symbol) => (symbol.flags & ts.SymbolFlags.Alias ? checker.getAliasedSymbol(symbol) : symbol).declarations ?? []

/** addTypeOf adds the declared type of a value or result, or else the inferred one. A component's result needs React, and has no row. */
function addTypeOf(place, node, isInput) {
  if (node.type) return addType(place, node.type, isInput)
  const type = node.parameters ? checker.getSignatureFromDeclaration(node).getReturnType() : checker.getTypeAtLocation(node)
  if (!(type.flags & ts.TypeFlags.Any)) addType(place, nodeOf(type), isInput)
}

function walk(node, visit) {
  visit(node)
  ts.forEachChild(node, (child) => { walk(child, visit) })
}

// declarations are those that apps can reach. The types of calls are frozen with OpenAPI.
const declarations = new Set()

/** noteReferences notes the types that an exported type names, since they need not be exported themselves. */
function noteReferences(type) {
  walk(type, (node) => {
    const symbol = node.parent && ts.isIdentifier(node) && checker.getSymbolAtLocation(node)
    for (const found of symbol ? declarationsOf(symbol) : []) {
      const isOwn = !/\/node_modules\/|\/src\/api\/types\.ts$/.test(found.getSourceFile().fileName)
      const isType = ts.isInterfaceDeclaration(found) || ts.isTypeAliasDeclaration(found)
      if (isOwn && isType) declarations.add(found)
    }
  })
}

const isTypeOnly = (symbol) => symbol.declarations.some(ts.isTypeOnlyImportOrExportDeclaration)

for (const [entry, path] of entries) {
  add(entry, 'entry')
  const module = checker.getSymbolAtLocation(program.getSourceFile(path))
  for (const symbol of module ? checker.getExportsOfModule(module) : []) {
    const isValue = checker.getTypeOfSymbol(module).getProperty(symbol.name) && !isTypeOnly(symbol)
    const place = `${entry} exports ${isValue ? 'value' : 'type'}`
    add(place, symbol.name)
    if (!release && !facts.has(`${place} = ${symbol.name}`)) continue // a new export may reach another type with a frozen name
    for (const node of declarationsOf(symbol)) declarations.add(node)
  }
}

for (const file of ['element-class.ts', 'element.tsx']) walk(program.getSourceFile(join(root, 'web/chat', file)), (node) => {
  if (ts.isPropertyDeclaration(node) && node.name.text === 'observedAttributes') {
    for (const { text } of node.initializer.elements) add('element attribute', text)
  }
  const called = node.arguments && print(node.expression)
  if (called === 'customElements.define') add('element name', node.arguments[0].text)
  if (called === 'CustomEvent') {
    const place = `element event ${node.arguments[0].text}`
    const [detail] = checker.getTypeArguments(checker.getTypeAtLocation(node))
    for (const field of detail.getProperties()) addValue(`${place} .${field.name}`, field.valueDeclaration, false)
    for (const option of node.arguments[1].properties) add(`${place} option`, print(option))
  }
})

walk(program.getSourceFile(loader), (node) => {
  if (ts.isPropertyAccessExpression(node) && node.expression.text === 'dataset') add('widget attribute', `data-${node.name.text}`)
  if (ts.isPropertyAssignment(node) && node.name.text === 'Madang') addTypeOf('widget window.Madang', node, false)
})

for (const source of program.getSourceFiles().filter(({ fileName }) => fileName.includes('/web/chat/'))) {
  walk(source, (node) => {
    const isSlotName = ts.isJsxAttribute(node) && node.name.text === 'name' && node.parent.parent.tagName.text === 'Slot'
    if (isSlotName && ts.isStringLiteral(node.initializer)) add('element slot', node.initializer.text)
  })
}

function addTextKeys(prefix, type) {
  for (const key of type.getProperties()) {
    const inner = checker.getTypeOfSymbol(key)
    if (inner.symbol?.flags & ts.SymbolFlags.ObjectLiteral) addTextKeys(`${prefix}${key.name}.`, inner)
    else add('text key', prefix + key.name)
  }
}

for (const { path, name, prefix } of texts) {
  walk(program.getSourceFile(path), (node) => {
    if (ts.isVariableDeclaration(node) && node.name.text === name) addTextKeys(prefix, checker.getTypeAtLocation(node))
  })
}

for (const node of declarations) { // it also visits those that it adds
  const place = (node.getSourceFile().fileName.includes('/mobile/src/') ? 'phone:' : '') + node.name.text
  const isInput = inputs.test(node.name.text)
  if (ts.isFunctionDeclaration(node)) addSignature(place, node, false)
  else if (node.members) addMembers(place, ts.isClassDeclaration(node) ? 'class' : 'object', node, isInput)
  else addTypeOf(place, node, isInput)
  addTypeParameters(place, node)
  for (const base of node.heritageClauses?.flatMap(({ types }) => types) ?? []) addType(`${place} extends`, base, false)
}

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
    console.error(`${faults.join('\n')}\nApps depend on these names and types: keep the old form beside the new one, and make new inputs optional.`)
    process.exitCode = 1
  }
}
