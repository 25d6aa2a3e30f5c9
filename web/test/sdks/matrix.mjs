// Run this file to write the table of the client libraries' tested features from features.mjs.
import { writeFileSync } from 'node:fs'
import { pathOf } from '../ride/riders.mjs'
import { clients, features } from './features.mjs'

export const matrixPath = pathOf('sdk/FEATURES.md')

const rowOf = (cells) => `| ${cells.join(' | ')} |`

export function matrixPage() {
  const reasons = [...new Set(Object.values(features).flatMap(({ except = {} }) => Object.values(except)))]
  const cellOf = (reason) => reason ? `no (${reasons.indexOf(reason) + 1})` : 'yes'
  const rows = Object.values(features).map(({ title, except }) => rowOf([title, ...Object.keys(clients).map((id) => cellOf(except?.[id]))]))
  return `# Tested features of the client libraries

<!-- Generated from web/test/sdks/features.mjs. After a change run: node web/test/sdks/matrix.mjs -->

This table shows what the libraries for JavaScript, Python, Kotlin, Swift and Dart can do. To choose one, see [the manual](../docs/build/libraries.md).
Each "yes" stands for [tests against real nodes](DESIGN.md#scenarios), which run on Linux. No phone has run them.

${rowOf(['feature', ...Object.values(clients)])}
|${'---|'.repeat(Object.keys(clients).length + 1)}
${rows.join('\n')}

The numbers refer to these reasons:

${reasons.map((reason, i) => `${i + 1}. ${reason}`).join('\n')}
`
}

if (process.argv[1] === pathOf('web/test/sdks/matrix.mjs')) writeFileSync(matrixPath, matrixPage())
