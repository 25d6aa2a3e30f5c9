// Vite plugins for the translations in client/texts.
import type { Plugin } from 'vite'
import { en } from '../ui/texts/en.ts'

const shared = [...Object.keys(en), 'passwordForm', 'signOn']
const groups: Record<string, string[]> = {
  inbox: [...shared, 'fileTools', 'panel'],
  // The console has its own texts, so it needs only those of the dialogs, the login and the password form.
  console: [
    ...['cancel', 'close', 'save', 'changePassword', 'copyLink', 'linkCopied', 'copyByHand', 'passwordForm', 'signOn'],
    ...['problem', 'otherProblem', 'answerLost'],
  ],
}

// reducedTexts reduces a translation to the texts of the page that its query names. env.d.ts has the types of its results.
export const reducedTexts: Plugin = {
  name: 'reduced-texts',
  enforce: 'pre',
  async load(id) {
    const [, file, page = ''] = /^(.*\/texts\/\w+\.json)\?(inbox|console)$/.exec(id) ?? []
    if (!file) return undefined
    const all = JSON.parse(await this.fs.readFile(file, { encoding: 'utf8' })) as object
    const wanted = Object.entries(all).filter(([key]) => groups[page]?.includes(key.replace(/\..*/, '')))
    return { code: `export default ${JSON.stringify(Object.fromEntries(wanted))}`, moduleType: 'js' }
  },
}

// earlyTranslation lets the inline script of a page request the translation, so that it loads beside the page's code.
// choice is an expression for a language that replaces the browser's. It throws where the browser refuses storage.
export const earlyTranslation = (choice: string): Plugin => ({
  name: 'early-translation',
  transformIndexHtml: {
    order: 'post',
    handler(html, { bundle = {}, path }) {
      const root = '../'.repeat(path.split('/').length - 2)
      const files = Object.values(bundle).flatMap(file => {
        const code = file.type === 'chunk' && /\/texts\/(\w+)\.json$/.exec(file.facadeModuleId ?? '')?.[1]
        return code ? [[code, root + file.fileName]] : []
      })
      const script = `try {
        const files = new Map(${JSON.stringify(files.sort())}), choice = ${choice};
        const codes = (choice ? [choice] : navigator.languages).map(tag => tag.split(/[-_]/)[0].toLowerCase());
        const file = files.get(codes.find(code => code === "en" || files.has(code)));
        if (file) fetch(file).then(response => response.blob()).catch(() => {})
      } catch {}`
      return html.replace('</script>', () => `;${script.replace(/\n */g, '')}</script>`)
    },
  },
})
