// Exports the sample for the web into sample/dist, once for all tests of this directory.
import { execFileSync } from 'node:child_process'
import { placeholder } from './servers.mjs'

execFileSync('npx', ['expo', 'export', '--platform', 'web', '--no-minify'], {
  cwd: new URL('../../sample', import.meta.url),
  env: { ...process.env, EXPO_OFFLINE: '1', EXPO_NO_TELEMETRY: '1', EXPO_PUBLIC_MADANG_URL: placeholder },
  stdio: 'inherit',
})
