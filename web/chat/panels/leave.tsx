// Asks before the user leaves a room. The only owner can appoint a successor first.
import type { Chat, Member, Room } from '@madang/chat'
import { useSignal } from '@preact/signals'
import { useApp, useTexts } from '../context'
import { DialogForm } from '../dialog-form'
import { PersonLine } from '../person'
import { MemberSearch } from './member-search'
import { usePanelTexts } from './texts'

const mostChecked = 2000 // members among whom another owner is sought

async function findOtherOwner(room: Room, me: string): Promise<'found' | 'none' | 'unknown'> {
  const members = room.findMembers('')
  await members.load()
  while (!members.items.some(({ user, role }) => role === 'owner' && user.id !== me)) {
    if (!members.hasMore) return 'none'
    if (members.items.length >= mostChecked) return 'unknown'
    await members.more()
  }
  return 'found'
}

// useLeave returns the function that asks, and then leaves the room.
export function useLeave(chat: Chat, room: Room): () => Promise<void> {
  const { route, ui: { overlay } } = useApp()
  const t = useTexts()
  const own = usePanelTexts()
  const leave = async () => {
    await room.leave()
    route.go('')
  }
  return async () => {
    const otherOwner = room.role === 'owner' ? await findOtherOwner(room, chat.me.id) : 'found'
    if (otherOwner === 'found' || room.members === 1) {
      if (await overlay.ask(otherOwner === 'found' ? t.leaveAsk(room.name) : own.lastMemberAsk(room.name), t.leave)) await leave()
      return
    }
    const warning = otherOwner === 'none' ? own.onlyOwner : own.maybeOnlyOwner
    await overlay.showDialog(t.leave, close => <HandOver chat={chat} room={room} warning={warning} leave={leave} close={close} />)
  }
}

interface Props { chat: Chat; room: Room; warning: string; leave: () => Promise<void>; close: () => void }

function HandOver({ chat, room, warning, leave, close }: Props) {
  const t = useTexts()
  const own = usePanelTexts()
  const chosen = useSignal<Member | null>(null)
  const successor = chosen.value?.user
  const submit = async () => {
    if (successor) await room.moderation.setRole(successor.id, 'owner')
    await leave()
  }
  const row = (member: Member) => member.user.id !== chat.me.id && (
    <li key={member.user.id}>
      <label class="person option">
        <PersonLine user={member.user} />
        <input type="radio" name="owner" checked={member.user.id === successor?.id} onChange={() => { chosen.value = member }} />
      </label>
    </li>
  )
  return (
    <DialogForm title={t.leave} action={successor ? own.appointAndLeave : own.leaveAnyway} submit={submit} close={close} isDanger={!successor}>
      <p>{warning}</p>
      <MemberSearch room={room} row={row} />
      {successor && <p class="hint" role="status">{own.newOwner(successor.name)}</p>}
    </DialogForm>
  )
}
