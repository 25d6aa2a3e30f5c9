// The built files of a page.
import { readFile } from 'node:fs/promises'
import { gzipSync } from 'node:zlib'

// sizesOf returns the compressed size of each file that a page starts with, by name. With later, it adds the parts that load on request.
export async function sizesOf(page, { later = false } = {}) {
  const reference = later ? /(?:from|import|href=|src=)\s*\(?["`](\.[^"`]+)["`]/g : /(?:from|import|href=|src=)\s*"(\.[^"]+)"/g
  const sizes = new Map()
  const add = async (file) => {
    const name = file.pathname.split('/').at(-1)
    if (sizes.has(name) || /mqtt|apple-touch-icon|^connect$/.test(name)) return // only an iPhone loads that icon, when it installs the page
    const text = await readFile(file)
    sizes.set(name, gzipSync(text, { level: 9 }).length)
    for (const [, next] of String(text).matchAll(reference)) await add(new URL(next, file))
  }
  await add(new URL(`../dist/${page}/index.html`, import.meta.url))
  return sizes
}

export const sumOf = (sizes) => [...sizes].reduce((sum, [, size]) => sum + size, 0)
