// A Vite plugin that deletes the files of the last build. It keeps those that released.txt lists, because tabs that
// were opened before an upgrade load them.
import type { Plugin } from 'vite'
import { source } from './app-files.ts'

export const cleanDist: Plugin = {
  name: 'clean-dist',
  async renderStart() {
    const list = await this.fs.readFile(source('released.txt'), { encoding: 'utf8' })
    const unseen = new Set(list.trim().split(/\s+/))
    const clean = async (directory: string) => {
      for (const entry of await this.fs.readdir(source(`dist/${directory}`), { withFileTypes: true })) {
        const name = directory + entry.name
        if (entry.isDirectory()) await clean(`${name}/`)
        else if (unseen.has(name)) unseen.delete(name)
        else await this.fs.unlink(source(`dist/${name}`))
      }
    }
    await clean('')
    if (unseen.size > 0) {
      this.error(`web/dist lacks released files. Restore them from git: ${[...unseen].join(', ')}`)
    }
  },
}
