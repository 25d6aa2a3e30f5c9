// Stands in for ui/tools.tsx in the panel's build. A message has tools there only if the site adds actions, so they load on request.
import { loadPart } from '@madang/chat/parts'
import type { RowProps } from '../../ui/row-props'
import { later } from './later'

const load = () => loadPart(() => import('../../ui/tools'), 'Tools')

export const Tools = later(async () => (await load()).Tools)

export function showMenu(props: RowProps, anchor: Element, isHeld: boolean): void {
  void props.actions.ui.overlay.attempt(async () => {
    const tools = await load()
    tools.showMenu(props, anchor, isHeld)
  })
}
