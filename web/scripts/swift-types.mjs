// Turns the schemas of the OpenAPI document into the types and calls of sdk/swift. api-types.mjs writes the files.
import { readFileSync } from 'node:fs'
import { banner, camel, errorCodes, inOrder, isPreview, Types } from './sdk-types.mjs'

const swift = {
  string: 'String', integer: 'Int', number: 'Double', boolean: 'Bool', any: 'JSON',
  list: (of) => `[${of}]`, map: (of) => `[String: ${of}]`,
}
const zeros = { String: '""', Int: '0', Double: '0', Bool: 'false', JSON: 'JSON.null' }
const header = `// swift-format-ignore-file\n// ${banner}\n`

const isList = (type) => /^\[(?!String:)/.test(type)
const zeroOf = (type) => zeros[type] ?? `${type}()`
const nameOf = ({ name }) => camel(name).replace(/^(as|default|for|in|internal|is|protocol|public)$/, '`$1`')
const typeOf = ({ type, isRequired }) => (isRequired ? type : `${type}?`)
const docOf = (text, indent) => (text ? `${indent}/// ${text}\n` : '')
const fieldsOf = (fields) => `[${fields.map((f) => `"${f.name}": ${nameOf(f)}`).join(', ') || ':'}]`

// Swift fixes the order of labelled arguments too, so each signature keeps the order of the committed file.
const generatedPath = 'sdk/swift/Sources/Madang/API/Generated.swift'
const committed = readFileSync(new URL(`../../${generatedPath}`, import.meta.url), 'utf8')
const signatures = [...committed.matchAll(/static func (\w+)\((.*)\) ->/g), ...committed.matchAll(/struct (\w+):[^]*?public init\((.*)\)/g)]
const labels = new Map(signatures.map(([, name, params]) => [name, params.match(/(?<=^|, )\w+(?=:)/g)]))
const inCommittedOrder = (name, fields) => inOrder(fields, labels.get(name) ?? [])

function decodingOf(field) {
  const method = isList(field.type) ? 'list' : isPreview(field) ? 'lenient' : 'value'
  const read = `try fields.${method}("${field.name}", ${field.type}.self)`
  return `            self.${nameOf(field)} = ${read}${field.isRequired ? ` ?? ${zeroOf(field.type)}` : ''}\n`
}

// Each field has a default, so that an app also reads the responses of an older node.
function structOf([name, fields]) {
  const params = inCommittedOrder(name, fields).map((f) => `${camel(f.name)}: ${typeOf(f)} = ${f.isRequired ? zeroOf(f.type) : 'nil'}`)
  return `    public struct ${name}: Codable, Hashable, Sendable {
${fields.map((f) => `${docOf(f.doc, '        ')}        public var ${nameOf(f)}: ${typeOf(f)}\n`).join('')}
        public init(${params.join(', ')}) {
${fields.map((f) => `            self.${nameOf(f)} = ${nameOf(f)}\n`).join('')}        }

        public init(from decoder: any Decoder) throws {
            let fields = try FieldReader(decoder)
${fields.map(decodingOf).join('')}        }

        public func encode(to encoder: any Encoder) throws {
            try (${fieldsOf(fields)} as Fields).encode(to: encoder)
        }
    }
`
}

export function swiftFiles(document, methods) {
  const types = new Types(document, swift)
  const calls = types.callsOf(methods)
  const qualify = (type) => type.replace(/\w+/g, (name) => (types.objects.has(name) ? `API.${name}` : name))
  const factoryOf = ({ name, summary, params, result }) => {
    const declared = inCommittedOrder(camel(name), params).map((f) => `${camel(f.name)}: ${qualify(typeOf(f))}${f.isRequired ? '' : ' = nil'}`)
    return `${docOf(summary, '    ')}    public static func ${camel(name)}(${declared.join(', ')}) -> Self where Result == ${qualify(result)} {
        Self(name: "${name}", params: ${fieldsOf(params)})
    }
`
  }
  const codes = errorCodes.map(({ code, title }) => `    /// ${title}\n    public static let ${nameOf({ name: code })} = Self(rawValue: "${code}")\n`)
  return {
    [generatedPath]: `${header}
extension ChatError.Code {\n${codes.join('')}}

extension Call {\n${calls.map(factoryOf).join('\n')}}

extension API {\n${[...types.objects].map(structOf).join('\n')}}
`,
    'sdk/swift/Tests/MadangTests/ResultTypes.swift': `${header}import Madang

let resultTypes: [String: any Codable.Type] = [
${calls.map(({ name, result }) => `    "${name}": ${qualify(result)}.self,\n`).join('')}]
`,
  }
}
