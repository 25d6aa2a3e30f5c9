// The last lines of a run of JavaScript tests. They have the form of those of internal/test/runner.
import { appendFileSync } from 'node:fs'
import { relative } from 'node:path'
import { fileURLToPath } from 'node:url'

const root = fileURLToPath(new URL('../..', import.meta.url))

export const fromRoot = (file) => relative(root, file.startsWith('file:') ? fileURLToPath(file) : file)

// patternOf returns a word for the shell: the regular expression that matches just this name.
export const patternOf = (name) => `'^${name.replace(/[\\^$.*+?()[\]{}|]/g, '\\$&').replaceAll("'", "'\\''")}$'`

// assertionOf returns the start of an error, and its first place in a test.
function assertionOf(error) {
  const lines = error.split('\n').map((line) => line.trim().slice(0, 300)).filter(Boolean)
  const place = lines.filter((line) => /^at .*\.test\./.test(line)).slice(0, 1)
  return [...lines.filter((line) => !line.startsWith('at ')).slice(0, 10), ...place].join('\n  ')
}

// summarize takes results with action (pass, fail or skip), file, name, ms, reason and repeat.
// It also appends them to the file MADANG_TEST_RESULTS.
export function summarize(results) {
  if (process.env.MADANG_TEST_RESULTS) {
    const rows = results.map(({ action, file, name, ms }) => `${action}\t${file}\t${name}\t${(ms / 1000).toFixed(2)}\n`)
    appendFileSync(process.env.MADANG_TEST_RESULTS, rows.join(''))
  }
  const [passed, failed, skipped] = ['pass', 'fail', 'skip'].map((wanted) => results.filter(({ action }) => action === wanted))
  return [
    ...skipped.map(({ file, name, reason }) => `SKIPPED ${file} ${name}: ${reason}\n`),
    `${passed.length} passed, ${failed.length} failed, ${skipped.length} skipped\n`,
    ...failed.map(({ file, name, reason, repeat }) => `\nFAILED ${file} ${name}\n  ${assertionOf(reason)}\n  repeat: ${repeat}\n`),
  ].join('')
}
