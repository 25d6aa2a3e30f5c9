// The members of a room below a field that searches them.
import type { Member, Room } from '@madang/chat'
import { useSignal } from '@preact/signals'
import type { ComponentChildren } from 'preact'
import { useEffect, useMemo } from 'preact/hooks'
import { takeEscape } from '../../ui/escape'
import { Icon } from '../../ui/icons'
import { useSettled } from '../settled'
import { Paged } from './paged'
import { usePanelTexts } from './texts'

export function MemberSearch({ room, row }: { room: Room; row: (member: Member) => ComponentChildren }) {
  const t = usePanelTexts()
  const typed = useSignal('')
  const words = useSettled(typed.value.trim())
  const list = useMemo(() => words ? room.findMembers(words) : room.memberList, [room, words])
  useEffect(() => { // only the whole list follows the events of the room by itself
    if (!words) return undefined
    return room.memberList.on('change', () => { list.reload().catch(() => undefined) }) // the list shows its problem
  }, [list])
  const press = (event: KeyboardEvent) => {
    if (event.key === 'Enter') event.preventDefault()
    if (typed.value && takeEscape(event)) typed.value = ''
  }
  return (
    <>
      <div class="member-search">
        <Icon name="search" />
        <input
          type="search" aria-label={t.searchMembers} placeholder={t.searchMembers} autocomplete="off" maxLength={64}
          onInput={event => { typed.value = event.currentTarget.value }} onKeyDown={press}
        />
      </div>
      <div class="member-list"><Paged list={list} empty={t.noMembers} row={row} /></div>
    </>
  )
}
