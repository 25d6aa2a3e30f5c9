// A Vite plugin that adds the service workers, and the files with which the chat page installs as an app.
import { build, type Plugin, type Rolldown } from 'vite'

const source = (path: string) => new URL(`../${path}`, import.meta.url).pathname

const workers = { 'lib/push-worker.js': 'client/src/push/worker.ts', 'chat/worker.js': 'chat/worker.ts' }

// bundle returns a script without imports. Such a script runs as a classic worker, by importScripts, and as a module.
export async function bundle(entry: string): Promise<string> {
  const [result] = await build({
    configFile: false,
    publicDir: false,
    logLevel: 'warn',
    resolve: { tsconfigPaths: true },
    build: { write: false, target: 'es2022', lib: { entry, formats: ['iife'], name: 'madangWorker' } },
  }) as [Rolldown.RolldownOutput]
  return result.output[0].code
}

export const appFiles: Plugin = {
  name: 'app-files',
  async generateBundle() {
    for (const [fileName, entry] of Object.entries(workers)) {
      this.emitFile({ type: 'asset', fileName, source: await bundle(source(entry)) })
    }
    for (const name of await this.fs.readdir(source('chat/install'))) {
      this.emitFile({ type: 'asset', fileName: `chat/${name}`, source: await this.fs.readFile(source(`chat/install/${name}`)) })
    }
  },
}
