declare module '*.css'

declare module '*.css?inline' {
  const text: string
  export default text
}

// scripts/emoji-data.ts makes these lists, which have the same order. Words are a name and its keywords, joined by "|".
declare module 'emojibase-data/en/data.json?forms' {
  const emoji: [words: string, text: string, group: number, version: number, tones: string[]][]
  export default emoji
}

declare module 'emojibase-data/ko/data.json?words' {
  const words: string[]
  export default words
}

// scripts/texts.ts makes these parts of a translation.
declare module '*.json?inbox' {
  const texts: Record<string, unknown>
  export default texts
}

declare module '*.json?console' {
  const texts: Record<string, unknown>
  export default texts
}
