// One button of a menu. It closes the menu, and shows why its action failed.
import type { ComponentChildren } from 'preact'
import { useOverlay } from './context'
import { Icon, type IconName } from './icons'

interface Props { icon?: IconName; label: string; run: () => unknown; isDanger?: boolean; children?: ComponentChildren }

export function MenuItem({ icon, label, run, isDanger, children }: Props) {
  const { attempt, closePopup } = useOverlay()
  const choose = () => {
    closePopup()
    void attempt(run)
  }
  return <button type="button" class={isDanger ? 'is-danger' : ''} onClick={choose}>{icon && <Icon name={icon} />}{label}{children}</button>
}
