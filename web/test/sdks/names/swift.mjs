// Reads the public names of the Swift SDK from the symbol graph of the module that make swift-build has compiled.
import { execFileSync } from 'node:child_process'
import { readdirSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { pathOf } from '../../ride/riders.mjs'
import { newDirectory } from '../app.mjs'
import { closedRow, rowOf, splitList } from './rows.mjs'

const inToolchain = (...command) => execFileSync(pathOf('scripts/toolchain.sh'), ['swift', ...command], { encoding: 'utf8' })

function readGraphs() {
  const { target, paths } = JSON.parse(inToolchain('swift', '-print-target-info'))
  const dir = newDirectory()
  const appleSdk = process.platform === 'darwin' ? ['-sdk', inToolchain('xcrun', '--show-sdk-path').trim()] : []
  inToolchain(
    join(paths.runtimeResourcePath, '../../bin/swift-symbolgraph-extract'), '-module-name', 'Madang', '-target', target.triple, ...appleSdk,
    '-I', pathOf('bin/swift/debug/Modules'), '-module-cache-path', pathOf('bin/swift/debug/ModuleCache'),
    '-skip-synthesized-members', '-output-dir', dir,
  )
  return readdirSync(dir).map((name) => JSON.parse(readFileSync(join(dir, name), 'utf8')))
}

const placeOf = ({ pathComponents }) => pathComponents.join('.').replace(/\(.*/, '')

// rowsOf leaves out what no caller sees: the inner names of parameters, and whether a property is stored.
function rowsOf(symbol) {
  const place = placeOf(symbol)
  const spellings = symbol.declarationFragments.filter(({ kind }) => kind !== 'internalParam').map(({ spelling }) => spelling)
  const text = spellings.join('').replaceAll(' :', ':')
  if (symbol.kind.identifier.endsWith('property')) {
    const readable = rowOf(place, text.replace(/\blet\b/, 'var').replace(/ \{ get( set)? \}$/, ''))
    return /\blet\b|\{ get[^}]*(?<!set) \}/.test(text) ? [readable] : [readable, rowOf(place, 'writable')]
  }
  if (!symbol.pathComponents.at(-1).endsWith(')') || symbol.kind.identifier === 'swift.enum.case') return [rowOf(place, text)]
  const open = text.indexOf('(', text.search(/\b(func|init|subscript)\b/))
  let close = open
  for (let depth = 1; depth > 0; depth += { '(': 1, ')': -1 }[text[close]] ?? 0) close++
  const parameters = splitList(text.slice(open + 1, close)).map((parameter) => parameter.replace(/^:/, '_:')) // of a subscript
  return [rowOf(place, text.slice(0, open + 1) + text.slice(close), parameters)]
}

export function publicRows() {
  const graphs = readGraphs()
  const symbols = new Map(graphs.flatMap((graph) => graph.symbols).map((symbol) => [symbol.identifier.precise, symbol]))
  const relationships = graphs.flatMap((graph) => graph.relationships).filter(({ source }) => symbols.has(source))
  const hasDefault = new Set(relationships.filter(({ kind }) => kind === 'defaultImplementationOf').map(({ target }) => target))
  const rows = [...symbols.values()].flatMap(rowsOf)
  const closed = new Map()
  for (const { kind, source, target, targetFallback } of relationships) {
    const symbol = symbols.get(source)
    const other = symbols.has(target) ? placeOf(symbols.get(target)) : targetFallback?.split('.').at(-1) // Modules differ on a Mac.
    // The compiler adds the marker protocols, and which of them it lists depends on its version.
    const isMarker = /(Copyable|Escapable|SendableMetatype)$/.test(other)
    if (['conformsTo', 'inheritsFrom'].includes(kind) && !isMarker) rows.push(rowOf(`${placeOf(symbol)} is`, other))
    const isCase = kind === 'memberOf' && symbol.kind.identifier === 'swift.enum.case'
    if (isCase || (kind === 'requirementOf' && !hasDefault.has(source))) closed.set(other, [...closed.get(other) ?? [], ...rowsOf(symbol)])
  }
  return [...rows, ...[...closed].map(([place, members]) => closedRow(place, members))]
}
