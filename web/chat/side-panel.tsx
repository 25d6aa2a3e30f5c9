// The panel beside the open room. Its contents load at their first use.
import { useLayoutEffect, useState } from 'preact/hooks'
import { focusedNear } from '../ui/focus'
import { usePart } from '../ui/part'
import { useApp, useTexts } from './context'
import { PanelFrame, type PanelProps } from './panel-frame'

export function SidePanel(props: PanelProps) {
  const t = useTexts()
  const { route, ui: { overlay: { frame } } } = useApp()
  useLayoutEffect(() => route.closeOnBack?.(() => { props.panel.value = null }), [])
  const loaded = usePart(() => import('./panels/panels'), 'PanelContent')

  const [opener] = useState(() => focusedNear(frame.current))
  useLayoutEffect(() => () => {
    queueMicrotask(() => { // the room may be hidden until this render ends
      if (props.panel.peek()) return // the user went to another room
      const next = opener?.isConnected ? opener : frame.current?.querySelector('.room > .bar > .icon-button:last-of-type')
      if (next instanceof HTMLElement) next.focus({ preventScroll: true })
    })
  }, [])

  const kind = props.panel.value?.kind
  if (typeof loaded === 'object') return <loaded.PanelContent {...props} />
  return (
    <PanelFrame title={kind === 'search' ? t.searchInRoom : kind?.startsWith('thread') ? t.threads : t.details} panel={props.panel}>
      <div class="nothing">{loaded ? <p role="alert">{t.panelFailed}</p> : <p role="status">{t.loading}</p>}</div>
    </PanelFrame>
  )
}
