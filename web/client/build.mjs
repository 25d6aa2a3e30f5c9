// Compiles src into dist and bundles the screens, before npm packs them. In a fresh clone it first installs the tools that the lock file names.
import { execSync } from 'node:child_process'
import { existsSync, rmSync } from 'node:fs'

const web = new URL('..', import.meta.url)

// The output goes to stderr, because scripts read the name of the archive from the stdout of npm pack.
const run = (command) => execSync(command, { cwd: web, stdio: ['ignore', process.stderr, process.stderr] })

if (!existsSync(new URL('node_modules/typescript', web))) {
  run('npm ci --include=dev --dry-run=false --prefer-offline --no-audit --no-fund') // npm passes on the options of npm pack, such as --dry-run
}
rmSync(new URL('client/dist', web), { recursive: true, force: true })
run('node node_modules/typescript/bin/tsc -p client --noCheck') // npm run check has the type check
run('node node_modules/vite/bin/vite.js build --mode screens --logLevel warn')
run('node node_modules/vite/bin/vite.js build --mode live-screens --logLevel warn')
