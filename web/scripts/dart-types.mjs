// Turns the schemas of the OpenAPI document into the types and calls of sdk/dart. api-types.mjs writes the files.
import { banner, camel, errorCodes, isPreview, Types } from './sdk-types.mjs'

const any = 'Object?'
const dart = {
  string: 'String', integer: 'int', number: 'double', boolean: 'bool', any,
  list: (of) => `List<${of}>`, map: (of) => `Map<String, ${of}>`,
}
const zeros = { String: "''", int: '0', double: '0', bool: 'false', List: 'const []', Map: 'const {}' }
const header = `// dart format off\n// ${banner}\n`
// The SDK applies changes to these types.
const copied = ['Entry', 'LastMessage', 'ListedRoom']

const isNullable = ({ type, isRequired }) => !isRequired || type === any
const zeroOf = ({ type }) => zeros[type.split('<')[0]] ?? `const ${type}()`
const nameOf = ({ name }) => camel(name).replace(/^(default|for|in|is|new|with)$/, '$1_')
const nullable = (type) => (type === any ? any : `${type}?`)
const typeOf = (field) => (isNullable(field) ? nullable(field.type) : field.type)
const docOf = (text) => (text ? `  /// ${text}\n` : '')
const objectOf = (fields) => `{${fields.map((f) => `'${f.name}': ${f.isRequired ? '' : '?'}${nameOf(f)}`).join(', ')}}`

function readerOf(type) {
  const [, kind, item] = /^(List|Map)<(?:String, )?(.*)>$/.exec(type) ?? []
  if (kind) return `j.${kind.toLowerCase()}Of(${readerOf(item)})`
  if (type === 'double') return 'j.readDouble'
  return type === any || type in zeros ? `j.read<${type}>` : `${type}.fromJson`
}

function readingOf(field) {
  if (field.type === any) return `      ${nameOf(field)}: fields['${field.name}'],\n`
  const read = `j.${isPreview(field) ? 'tryRead' : 'optional'}(${readerOf(field.type)}, fields['${field.name}'])`
  return `      ${nameOf(field)}: ${read}${isNullable(field) ? '' : ` ?? ${zeroOf(field)}`},\n`
}

function copyOf(name, fields) {
  const params = fields.map((f) => `${typeOf(f)}${isNullable(f) ? ' Function()' : ''}? ${nameOf(f)}`)
  const valueOf = (f, own = nameOf(f)) => (isNullable(f) ? `${own} == null ? this.${own} : ${own}()` : `${own} ?? this.${own}`)
  return `
  /// A nullable field takes a function, so that it can be set to null.
  ${name} copyWith({${params.join(', ')}}) => ${name}(
${fields.map((f) => `    ${nameOf(f)}: ${valueOf(f)},\n`).join('')}  );
`
}

// Each field has a default, so that an app also reads the responses of an older node.
function classOf([name, fields]) {
  return `final class ${name} {
  const ${name}({${fields.map((f) => `this.${nameOf(f)}${isNullable(f) ? '' : ` = ${zeroOf(f)}`}`).join(', ')}});

  factory ${name}.fromJson(Object? json) {
    final fields = j.read<j.JsonObject>(json);
    return ${name}(
${fields.map(readingOf).join('')}    );
  }

${fields.map((f) => `${docOf(f.doc)}  final ${typeOf(f)} ${nameOf(f)};\n`).join('')}
  Map<String, Object?> toJson() => ${objectOf(fields)};
${copied.includes(name) ? copyOf(name, fields) : ''}}
`
}

function callOf({ name, summary, params, result }) {
  const declared = params.map((f) => `${f.isRequired ? 'required ' : ''}${typeOf(f)} ${nameOf(f)}`).join(', ')
  return `${docOf(summary)}  static Call<${result}> ${camel(name)}(${declared && `{${declared}}`}) =>
      Call._('${name}', ${objectOf(params)}, ${readerOf(result)});
`
}

export function dartFiles(document, methods) {
  const types = new Types(document, dart)
  const calls = types.callsOf(methods)
  return {
    'sdk/dart/lib/src/api/generated.dart': `${header}import 'json.dart' as j;

/// A code of docs/reference/errors.md. It is no enum, because a newer broker can have more codes.
extension type const ErrorCode(String name) {
${errorCodes.map(({ code, title }) => `${docOf(title)}  static const ${camel(code)} = ErrorCode('${code}');\n`).join('')}}

/// A call of the broker with its params, and the type of its result. \`Chat.call\` sends it.
final class Call<T> {
  Call._(this.name, this.params, this.readResult);

  final String name;
  final Map<String, Object?> params;
  final T Function(Object? json) readResult;

${calls.map(callOf).join('\n')}}

${[...types.objects].map(classOf).join('\n')}`,
    'sdk/dart/test/result_readers.dart': `${header}import 'package:madang/api.dart';
import 'package:madang/src/api/json.dart' as j;

final resultReaders = <String, Object? Function(Object?)>{
${calls.map(({ name, result }) => `  '${name}': ${readerOf(result)},\n`).join('')}};
`,
  }
}
