// A reporter for Jest, which ends the run with the same summary as the other tests.
import { fromRoot, patternOf, summarize } from '../../web/test/summary.mjs'

function resultsOf({ testFilePath, testExecError, failureMessage, testResults }) {
  const file = fromRoot(testFilePath)
  const repeat = `npm --prefix mobile test -- ${file}`
  if (testExecError) return [{ action: 'fail', file, name: '', ms: 0, reason: failureMessage, repeat }]
  return testResults.map(({ status, fullName: name, duration, failureMessages }) => ({
    action: { passed: 'pass', failed: 'fail' }[status] ?? 'skip',
    file, name, ms: duration ?? 0, reason: failureMessages[0] ?? 'it is not selected', repeat: `${repeat} -t ${patternOf(name)}`,
  }))
}

export default class Reporter {
  onRunComplete(_, { testResults }) {
    const summary = summarize(testResults.flatMap(resultsOf))
    process.once('exit', () => process.stderr.write(summary)) // after Jest's own summary
  }
}
