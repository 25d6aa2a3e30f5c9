// The dialog that lists public rooms.
import { useSignal } from '@preact/signals'
import { useTexts } from '../context'
import { PublicRooms } from '../search'
import { SearchField } from '../../ui/search-field'
import { Sheet } from './parts'
import type { DialogProps } from './props'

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
