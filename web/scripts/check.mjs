// Checks the types and runs ESLint. Both use one TypeScript program, so each type is computed only once.
import { resolve } from 'node:path'
import { ESLint } from 'eslint'
import ts from 'typescript'

const { config, error } = ts.readConfigFile('tsconfig.json', ts.sys.readFile)
const { fileNames, options, errors } = ts.parseJsonConfigFileContent(config, ts.sys, resolve(), undefined, resolve('tsconfig.json'))
const pages = ts.createProgram(fileNames, options)
const diagnostics = [...error ? [error] : [], ...errors, ...ts.getPreEmitDiagnostics(pages)]
process.stdout.write(ts.formatDiagnostics(diagnostics, ts.createCompilerHost(options)))

// The build scripts have their own program, because Vite's types declare the globals of Node.
const scripts = ts.createProgram(ts.sys.readDirectory(resolve(), ['.ts'], [], ['**/vite.config.ts', 'scripts']), options)
const eslint = new ESLint({ overrideConfig: { languageOptions: { parserOptions: { projectService: false, programs: [pages, scripts] } } } })
const results = await eslint.lintFiles('.')
process.stdout.write(await (await eslint.loadFormatter()).format(results))

if (diagnostics.length > 0 || results.some(({ messages }) => messages.length > 0)) process.exitCode = 1
