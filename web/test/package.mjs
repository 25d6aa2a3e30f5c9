// Makes empty projects that have installed the packed library, as an app does.
import { execFile } from 'node:child_process'
import { mkdtemp, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { promisify } from 'node:util'

export const run = promisify(execFile)
export const web = new URL('..', import.meta.url).pathname

// newProject returns the directory of a project with the library and the named packages. These are links into
// web/node_modules, so they have the versions of the lock file and need no registry.
// It packs web/client as make test-browser has built it. With clone, it builds and packs that copy of the directory.
export async function newProject(packages, { clone, parent = tmpdir() } = {}) {
  const project = await mkdtemp(join(parent, 'madang-app-'))
  const pack = ['pack', '--silent', `--ignore-scripts=${!clone}`, '--pack-destination', project]
  const { stdout } = await run('npm', pack, { cwd: clone ?? join(web, 'client') })
  const archive = join(project, stdout.trim())
  const links = ['linkifyjs', 'standardwebhooks', ...packages].map((name) => join(web, 'node_modules', name))
  await writeFile(join(project, 'package.json'), '{"name":"app","private":true,"type":"module"}')
  await run('npm', ['install', '--no-audit', '--no-fund', '--offline', '--legacy-peer-deps', '--ignore-scripts', archive, ...links], { cwd: project })
  return project
}

// compile checks the types of files in a project. It fails with the compiler's messages.
export async function compile(project, files, flags = []) {
  const tsc = join(web, 'node_modules/typescript/bin/tsc')
  const options = ['--noEmit', '--strict', '--target', 'es2022', '--module', 'nodenext', '--lib', 'es2023,dom', '--skipDefaultLibCheck']
  try {
    await run(process.execPath, [tsc, ...options, ...flags, ...files], { cwd: project })
  } catch (error) {
    throw new Error(error.stdout, { cause: error })
  }
}

// blocks returns the code blocks of one language in a Markdown text.
export function blocks(text, language) {
  return [...text.matchAll(new RegExp('```' + language + '\\n(.*?)```', 'gs'))].map(([, code]) => code)
}
