// A Vite plugin that reduces the lists of emojibase-data to what the picker needs. env.d.ts has the types of its results.
import type { Plugin } from 'vite'

interface Entry {
  emoji: string
  label: string
  tags?: string[]
  group?: number
  order?: number
  version: number
  skins?: { emoji: string; tone: number | number[] }[]
}

const components = 2 // the group of skin tones and hair styles

const wordsOf = ({ label, tags = [] }: Entry) => [label, ...tags].join('|')

function formOf(entry: Entry): unknown[] {
  const text = entry.emoji.replace(/^(\p{Emoji_Presentation})\ufe0f$/u, '$1') // keyboards send these without a selector
  const tones = entry.skins?.filter(({ tone }) => typeof tone === 'number').map(({ emoji }) => emoji) ?? []
  return [wordsOf(entry), text, entry.group, entry.version, tones]
}

export const emojiData: Plugin = {
  name: 'emoji-data',
  enforce: 'pre',
  async load(id) {
    const [, file, kind] = /^(.*\/emojibase-data\/\w+\/data\.json)\?(forms|words)$/.exec(id) ?? []
    if (!file) return undefined
    const entries = (JSON.parse(await this.fs.readFile(file, { encoding: 'utf8' })) as Entry[])
      .filter(({ group }) => group !== undefined && group !== components)
      .sort((a, b) => (a.order ?? 0) - (b.order ?? 0))
    const reduced = entries.map(entry => kind === 'forms' ? formOf(entry) : wordsOf(entry))
    return { code: `export default ${JSON.stringify(reduced)}`, moduleType: 'js' }
  },
}
