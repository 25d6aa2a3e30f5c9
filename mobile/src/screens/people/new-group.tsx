import type { User } from '@madang/chat'
import { useChat } from '@madang/chat/react'
import { useState } from 'react'
import { StyleSheet } from 'react-native'
import { useTexts, type LookProps } from '../look'
import { Input } from '../parts/fields'
import { Screen } from '../parts/screen'
import { cut } from '../words'
import { Picker } from './picker'

export interface NewGroupViewProps extends LookProps {
  /** Gets the room when it is created. */
  onOpen: (room: string) => void
  onBack?: () => void
}

/** NewGroupView creates a private room. Without a name, the room is named after its members. */
export function NewGroupView({ theme, texts, ...props }: NewGroupViewProps) {
  return <Screen theme={theme} texts={texts}><NewGroup {...props} /></Screen>
}

const newID = () => `group-${Date.now().toString(36)}${Math.random().toString(36).slice(2, 10)}`

function NewGroup({ onOpen, onBack }: NewGroupViewProps) {
  const t = useTexts()
  const chat = useChat()
  const [id] = useState(newID) // a second try after a lost answer makes no second room
  const [name, setName] = useState('')
  const create = async (members: readonly User[]) => {
    const title = name.trim() || cut([chat.me, ...members].map(user => user.name).join(', '), 40)
    if (!chat.room(id).role) await chat.create(id, { kind: 'private', name: title, members: members.map(user => user.id) })
    onOpen(id)
  }
  return (
    <Picker title={t.newGroup} button={t.create} action={create} allowsNobody={name.trim() !== ''} onBack={onBack}>
      <Input label={t.groupName} placeholder={t.groupName} onChangeText={setName} style={styles.name} />
    </Picker>
  )
}

const styles = StyleSheet.create({
  name: { marginHorizontal: 16, marginVertical: 4 },
})
