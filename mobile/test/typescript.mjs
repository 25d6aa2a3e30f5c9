// Lets Node import the TypeScript files of src: register('./typescript.mjs', import.meta.url).
import { readFile } from 'node:fs/promises'
import ts from 'typescript'

export function resolve(specifier, context, next) {
  const isSource = context.parentURL?.endsWith('.ts') && specifier.startsWith('.')
  return next(isSource ? `${specifier}.ts` : specifier, context)
}

export async function load(url, context, next) {
  if (!url.endsWith('.ts')) return next(url, context)
  const { outputText } = ts.transpileModule(await readFile(new URL(url), 'utf8'), { compilerOptions: { target: 'es2022', module: 'esnext' } })
  return { format: 'module', source: outputText, shortCircuit: true }
}
