// Lets the user choose several people: contacts, people of direct rooms, and results of a search.

import type { User } from '@madang/chat'
import { useChat, useContacts, useRooms, useUserSearch } from '@madang/chat/react'
import { memo, useState, type ReactNode } from 'react'
import { FlatList, Pressable, ScrollView, StyleSheet, View } from 'react-native'
import { useTexts, useTheme } from '../look'
import { Avatar } from '../parts/avatar'
import { Button, Icon, Label, layout, nativeLabel, ProblemText, target } from '../parts/basics'
import { SearchField } from '../parts/fields'
import { useSubmit } from '../parts/form'
import { useOverlay } from '../parts/overlay'
import { Loaded, Notice, Row } from '../parts/rows'
import { Header, Page } from '../parts/screen'
import { useStable } from '../parts/stable'
import { isAccount } from '../words'

interface PickerProps {
  title: string
  button: string
  action: (users: readonly User[]) => Promise<unknown>
  /** The ids of users who cannot be chosen. */
  except?: readonly string[]
  allowsNobody?: boolean
  onBack?: () => void
  /** Fields above the search. */
  children?: ReactNode
}

export const withoutRepeats = (users: readonly User[]): User[] => [...new Map(users.map(user => [user.id, user])).values()]

export const matches = ({ id, name }: User, words: string): boolean => `${id}\n${name}`.toLowerCase().includes(words.toLowerCase())

export function Picker({ title, button, action, except = [], allowsNobody = false, onBack, children }: PickerProps) {
  const t = useTexts()
  const { me } = useChat()
  const { attempt } = useOverlay()
  const contacts = useContacts()
  const rooms = useRooms()
  const [text, setText] = useState('')
  const [chosen, setChosen] = useState<readonly User[]>([])
  const found = useUserSearch(text)
  const { submit, isBusy, problem } = useSubmit(() => action(chosen))
  const isChosen = (user: User) => chosen.some(({ id }) => id === user.id)
  const toggle = useStable((user: User) => { setChosen(isChosen(user) ? chosen.filter(({ id }) => id !== user.id) : [...chosen, user]) })

  const words = text.trim()
  const known = [...contacts.items.map(({ user }) => user), ...rooms.flatMap(({ peer }) => peer ?? [])]
  const users = withoutRepeats([...known.filter(user => matches(user, words)), ...found.items])
    .filter(user => user.id !== me.id && isAccount(user) && !except.includes(user.id))
  return (
    <Page>
      <Header title={title} onBack={onBack}>
        <Button title={button} isSmall isBusy={isBusy} isDisabled={chosen.length === 0 && !allowsNobody} onPress={submit} />
      </Header>
      {problem ? <View style={layout.form}><ProblemText>{problem}</ProblemText></View> : null}
      {children}
      <SearchField label={t.searchPeople} text={text} onChange={setText} />
      {chosen.length > 0 && (
        <ScrollView horizontal keyboardShouldPersistTaps="handled" style={styles.strip} contentContainerStyle={styles.chips}>
          {chosen.map(user => <Chip key={user.id} user={user} onPress={toggle} />)}
        </ScrollView>
      )}
      <FlatList
        data={users} keyExtractor={user => user.id} keyboardShouldPersistTaps="handled" contentContainerStyle={layout.grow} windowSize={5}
        renderItem={({ item }) => <Choice user={item} isChosen={isChosen(item)} onPress={toggle} />}
        onEndReached={() => { if (found.hasMore) attempt(() => found.more()) }}
        ListEmptyComponent={<Loaded resource={words ? found : contacts}><Notice hint={words ? t.nothingFound(words) : t.noContactsHint} /></Loaded>}
      />
    </Page>
  )
}

const Choice = memo(function Choice({ user, isChosen, onPress }: { user: User; isChosen: boolean; onPress: (user: User) => void }) {
  return <Row role="checkbox" title={user.name} note={`@${user.id}`} picture={<Avatar user={user} />} isChecked={isChosen} onPress={() => { onPress(user) }} />
})

function Chip({ user, onPress }: { user: User; onPress: (user: User) => void }) {
  const theme = useTheme()
  const label = useTexts().unpick(user.name)
  return (
    <Pressable role="button" aria-label={nativeLabel(label)} onPress={() => { onPress(user) }} style={styles.chipTarget}>
      <View style={[layout.line, styles.chip, { backgroundColor: theme.surface }]}>
        <Avatar user={user} size={28} />
        <Label aria-hidden kind="note" color={theme.text} numberOfLines={1} style={layout.shrink}>{user.name}</Label>
        <Icon name="close" label={label} size={16} color={theme.secondaryText} />
      </View>
    </Pressable>
  )
}

const styles = StyleSheet.create({
  strip: { flexGrow: 0, flexShrink: 0 },
  chips: { gap: 6, paddingHorizontal: 16 },
  chipTarget: { minHeight: target, justifyContent: 'center' },
  chip: { maxWidth: 180, padding: 2, paddingRight: 10, borderRadius: 16 },
})
