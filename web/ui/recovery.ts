// The inline script of each page. If one of the page's first files fails to load, it gets them all and loads the page again.
import { cacheHashed } from './hashed-files'

const firstFiles = 'script[src*="/hashed/"], link[href*="/hashed/"]'
const reloadPause = 3000 // ms, so that a lasting fault causes no fast loop

let hasBegun = false

async function recover(): Promise<void> {
  hasBegun = true
  if (document.readyState === 'loading')
    await new Promise(resolve => {
      addEventListener('DOMContentLoaded', resolve)
    })
  const files = [...document.querySelectorAll(firstFiles)].map(
    tag => tag.getAttribute('src') ?? tag.getAttribute('href') ?? '',
  )
  await cacheHashed(files, location.href).catch(() => undefined) // the next page may come from another node
  const [visit] = performance.getEntriesByType('navigation') as PerformanceNavigationTiming[]
  setTimeout(
    () => {
      location.reload()
    },
    visit?.type === 'reload' ? reloadPause : 0,
  )
}

addEventListener(
  'error',
  ({ target }) => {
    if (!hasBegun && target instanceof Element && target.matches(firstFiles)) void recover()
  },
  true,
)
