// Reads the public names of the Dart SDK from the analysis server that Dart ships.
import assert from 'node:assert/strict'
import { readdirSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { pathOf } from '../../ride/riders.mjs'
import { run } from '../app.mjs'
import { closedRow, rowOf, splitList } from './rows.mjs'

const lib = pathOf('sdk/dart/lib')
const flags = { abstract: 1, const: 2, final: 4, static: 8 }
const has = (element, flag) => (element.flags & flags[flag]) !== 0

async function startAnalyzer(t) {
  const server = run(t, [pathOf('scripts/toolchain.sh'), 'dart', 'dart', '--suppress-analytics', 'language-server', '--protocol=analyzer'])
  const outlines = new Map()
  async function receive() {
    const message = JSON.parse(await server.nextLine(/^\{/))
    if (message.event === 'analysis.outline') outlines.set(message.params.file, message.params.outline.children)
    return message
  }
  async function ask(method, params) {
    server.stdin.write(`${JSON.stringify({ id: method, method, params })}\n`)
    let message = await receive()
    while (message.id !== method) message = await receive()
    assert.equal(message.error, undefined)
    return message.result
  }
  await ask('analysis.setAnalysisRoots', { included: [lib], excluded: [] })
  const files = readdirSync(lib, { recursive: true }).filter((name) => name.endsWith('.dart')).map((name) => join(lib, name))
  await ask('analysis.setPriorityFiles', { files }) // The server resolves any other file again for each request.
  await ask('analysis.setSubscriptions', { subscriptions: { OUTLINE: files } })
  while (outlines.size < files.length) await receive()
  await ask('analysis.setSubscriptions', { subscriptions: {} })
  return {
    // The exports are what an editor offers after the prefix of an import. The file exists only in the server.
    async exportsOf(library) {
      const [file, start] = [join(lib, `uses_${library}`), `import '${library}' as m; void f() { m.`]
      await ask('analysis.updateContent', { files: { [file]: { type: 'add', content: `${start} }` } } })
      const { suggestions } = await ask('completion.getSuggestions2', { file, offset: start.length, maxResults: 1e6, timeout: 600_000 })
      return suggestions.map(({ element }) => element).filter(({ kind }) => kind !== 'CONSTRUCTOR')
    },
    find: (file, name) => outlines.get(file).find(({ element }) => element.name === name),
    // describe returns a declaration with resolved types, also for a parameter such as this.name.
    async describe({ location: { file, offset } }) {
      const { hovers } = await ask('analysis.getHover', { file, offset })
      return hovers[0].elementDescription.replace(/\s+/g, ' ')
    },
  }
}

// parametersOf sorts the named parameters, because their order means nothing to a caller.
function parametersOf(list) {
  const items = splitList(list)
  const group = /^[{[]/.test(items.at(-1)) ? items.pop() : ''
  const isNamed = group.startsWith('{')
  function convert(parameter, isInGroup) {
    const [, required, type, name, value = 'null'] = /^(required )?(.+?) (\w+)(?: = (.*))?$/.exec(parameter)
    return `${isInGroup && isNamed ? name : '_'}: ${type}${isInGroup && !required ? ` = ${value}` : ''}`
  }
  const grouped = splitList(group.slice(1, -1)).map((parameter) => convert(parameter, true))
  return [...items.map((parameter) => convert(parameter, false)), ...isNamed ? grouped.sort() : grouped]
}

// The outline has no flag for a constant constructor.
function isConstant({ kind, location: { file, startLine, startColumn } }) {
  const before = readFileSync(file, 'utf8').split('\n')[startLine - 1].slice(0, startColumn)
  return kind !== 'METHOD' && /\bconst\b/.test(before)
}

// memberRows gives a field and a getter the same row, so that either can replace the other.
async function memberRows(analyzer, place, element) {
  if (element.kind === 'ENUM_CONSTANT') return [rowOf(place, 'case')]
  const text = `${has(element, 'static') ? 'static ' : ''}${await analyzer.describe(element)}`
  const name = element.name.split('.').at(-1)
  const signature = new RegExp(`^(.*?\\b${name}(?:<.*?>)?)\\((.*)\\)$`).exec(text)
  const rows = [signature ? rowOf(place, `${signature[1]}()`, parametersOf(signature[2])) : rowOf(place, text.replace(' get ', ' '))]
  if (isConstant(element)) rows.push(rowOf(place, 'const'))
  else if (element.kind === 'FIELD' && !has(element, 'final')) rows.push(rowOf(place, 'writable'))
  return rows
}

// bodyRows returns the rows of a type's members and supertypes. The members of a private superclass count as its own.
async function bodyRows(analyzer, type, { element: own, children = [] }) {
  const [rows, closed] = [[], []]
  const members = children.map(({ element }) => element)
  const hasImplicitConstructor = own.kind === 'CLASS' && !has(own, 'abstract') && members.every(({ kind }) => kind !== 'CONSTRUCTOR')
  if (hasImplicitConstructor && own.name === type) rows.push(rowOf(`${type}.${type}`, `${type}()`))
  for (const element of members.filter(({ name }) => !/(^|\.)_/.test(name))) {
    const added = await memberRows(analyzer, `${type}.${element.name.replace(`${type}.`, '')}`, element)
    const isImplementedByApps = has(element, 'abstract') && own.name === type
    if (isImplementedByApps || element.kind === 'ENUM_CONSTANT') closed.push(...added)
    rows.push(...added)
  }
  const [, ...clauses] = (await analyzer.describe(own)).split(/ (?:extends|with|implements) /)
  for (const base of clauses.flatMap(splitList)) {
    rows.push(...base.startsWith('_') ? await bodyRows(analyzer, type, analyzer.find(own.location.file, base)) : [rowOf(`${type} is`, base)])
  }
  return closed.length > 0 ? [...rows, closedRow(type, closed)] : rows
}

async function declarationRows(analyzer, { name, kind, location }) {
  const outline = analyzer.find(location.file, name)
  if (['FUNCTION', 'GETTER', 'TOP_LEVEL_VARIABLE'].includes(kind)) return memberRows(analyzer, name, outline.element)
  const [header] = (await analyzer.describe(outline.element)).split(/ (?:extends|with|implements) /)
  return [rowOf(name, header), ...await bodyRows(analyzer, name, outline)]
}

export async function publicRows(t) {
  const analyzer = await startAnalyzer(t)
  const rows = []
  for (const library of readdirSync(lib).filter((name) => name.endsWith('.dart'))) {
    for (const element of await analyzer.exportsOf(library)) {
      rows.push(rowOf(`${library} exports`, element.name), ...await declarationRows(analyzer, element))
    }
  }
  return rows
}
