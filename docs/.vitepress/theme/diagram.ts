import mermaidUrl from '@mermaid-js/tiny/dist/mermaid.tiny.js?url'
import { defineComponent, h, onMounted, ref, useId } from 'vue'

declare const mermaid: { render(id: string, source: string): Promise<{ svg: string }> }

let loaded: Promise<unknown> | undefined

/** Draws a Mermaid diagram. Mermaid loads as a ready script, so the build need not bundle it. */
export const Diagram = defineComponent(
  (props: { source: string }) => {
    const id = useId()
    const svg = ref<string>()
    onMounted(async () => {
      await (loaded ??= new Promise((onload, onerror) => {
        document.head.append(Object.assign(document.createElement('script'), { src: mermaidUrl, onload, onerror }))
      }))
      svg.value = (await mermaid.render(id, props.source)).svg
    })
    return () =>
      svg.value ? h('div', { class: 'diagram', innerHTML: svg.value }) : h('pre', { class: 'diagram' }, props.source)
  },
  { props: ['source'] },
)
