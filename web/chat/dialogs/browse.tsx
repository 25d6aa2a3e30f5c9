// The dialog that lists public rooms.
import { useSignal } from '@preact/signals'
import { useTexts } from '../context'
import type { DialogProps } from '../dialog'
import { PublicRooms } from '../search'
import { SearchField } from '../../ui/search-field'
import { Sheet } from './parts'

export function Browse({ chat, title, close }: DialogProps) {
  const t = useTexts()
  const words = useSignal('')
  return (
    <Sheet title={title} close={close}>
      <SearchField label={t.list.searchRooms} words={words} t={t} />
      <div class="browse"><PublicRooms chat={chat} words={words.value.trim()} done={close} /></div>
    </Sheet>
  )
}
