import type { Chat, Contact, User } from '@madang/chat'
import { useChat, useContacts, useSnapshot, useUserSearch } from '@madang/chat/react'
import { memo, useState } from 'react'
import { FlatList } from 'react-native'
import { useAccountRights } from '../account/rights'
import { useTexts, useTheme, type LookProps } from '../look'
import { Avatar } from '../parts/avatar'
import { Button, IconButton, layout } from '../parts/basics'
import { SearchField } from '../parts/fields'
import { useOverlay } from '../parts/overlay'
import { Loaded, Notice, Row, Section } from '../parts/rows'
import { Header, Page, Screen } from '../parts/screen'
import { useStable } from '../parts/stable'
import { presenceOf } from '../words'
import { PersonSheet } from './person'
import { matches, Picker, withoutRepeats } from './picker'

/** With onOpen a tap opens the direct room. With onPick the user chooses several people. */
export type PeopleListProps = LookProps & { onBack?: () => void } & (
  | { onOpen: (room: string) => void; onPick?: undefined }
  | { onPick: (users: string[]) => void | Promise<void>; onOpen?: undefined }
)

/** PeopleList shows the user's contacts and requests, and searches for other people. */
export function PeopleList({ theme, texts, onOpen, onPick, onBack }: PeopleListProps) {
  return <Screen theme={theme} texts={texts}>{onPick ? <Picking onPick={onPick} onBack={onBack} /> : <People onOpen={onOpen} onBack={onBack} />}</Screen>
}

function Picking({ onPick, onBack }: { onPick: (users: string[]) => void | Promise<void>; onBack?: () => void }) {
  const t = useTexts()
  return <Picker title={t.choosePeople} button={t.done} action={async users => { await onPick(users.map(({ id }) => id)) }} onBack={onBack} />
}

function People({ onOpen, onBack }: { onOpen: (room: string) => void; onBack?: () => void }) {
  const t = useTexts()
  const chat = useChat()
  const { attempt } = useOverlay()
  const contacts = useContacts()
  const blocks = useSnapshot(chat.blocks)
  const open = useStable(onOpen)
  const [text, setText] = useState('')
  const found = useUserSearch(useAccountRights().canFindUsers ? text : '')

  const words = text.trim()
  const statuses = new Map(contacts.items.map(({ user, status }) => [user.id, status]))
  const blocked = new Set(blocks.items.map(({ id }) => id))
  const known = contacts.items.map(({ user }) => user).sort((a, b) => a.name.toLowerCase() < b.name.toLowerCase() ? -1 : 1)
  const section = (title: string, users: User[]) => users.length > 0 ? [title, ...users] : []
  const having = (status: Contact['status']) => known.filter(({ id }) => statuses.get(id) === status)
  const items = words
    ? section(t.results, withoutRepeats([...known.filter(user => matches(user, words)), ...found.items]).filter(({ id }) => id !== chat.me.id))
    : [...section(t.contactRequests, having('requested')), ...section(t.contacts, having('mutual')), ...section(t.sentRequests, having('pending'))]
  const nothing = words ? <Notice hint={t.nothingFound(words)} /> : <Notice icon="people" title={t.noContacts} hint={t.noContactsHint} />
  return (
    <Page>
      <Header title={t.people} onBack={onBack} />
      <SearchField label={t.searchPeople} text={text} onChange={setText} />
      <FlatList
        data={items} keyExtractor={item => typeof item === 'string' ? `~${item}` : item.id} windowSize={5}
        renderItem={({ item }) => typeof item === 'string'
          ? <Section title={item} />
          : <PersonRow chat={chat} user={item} status={blocked.has(item.id) ? 'blocked' : statuses.get(item.id)} onOpen={open} />}
        onEndReached={() => { if (found.hasMore) attempt(() => found.more()) }}
        ListEmptyComponent={<Loaded resource={words ? found : contacts}>{nothing}</Loaded>}
        keyboardShouldPersistTaps="handled" contentContainerStyle={layout.grow}
      />
    </Page>
  )
}

interface PersonRowProps {
  chat: Chat
  user: User
  status: Contact['status'] | 'blocked' | undefined
  onOpen: (room: string) => void
}

const PersonRow = memo(function PersonRow(props: PersonRowProps) {
  return props.status === 'mutual' ? <ContactRow {...props} /> : <PlainRow {...props} />
})

/** ContactRow follows the presence. Only the rows near the screen are mounted, so only they subscribe. */
function ContactRow(props: PersonRowProps) {
  const { online, lastActiveAt } = useSnapshot(props.chat.user(props.user.id))
  return <PlainRow {...props} presence={presenceOf(online, lastActiveAt, useTexts())} isOnline={online} />
}

function PlainRow({ chat, user, status, onOpen, presence, isOnline }: PersonRowProps & { presence?: string; isOnline?: boolean }) {
  const theme = useTheme()
  const t = useTexts()
  const { attempt, show } = useOverlay()
  const { id, name } = user
  const add = () => { attempt(() => chat.contacts.add(id)) }
  return (
    <Row title={name} note={status === 'pending' ? t.isPending : presence || `@${id}`} picture={<Avatar user={user} isOnline={isOnline} />} onPress={() => { onOpen(chat.direct(id).id) }}>
      {status === undefined && <Button title={t.add} label={t.about(t.addContact, name)} kind="quiet" isSmall onPress={add} />}
      {status === 'requested' && <Button title={t.accept} label={t.about(t.accept, name)} isSmall onPress={add} />}
      {status === 'blocked' && <Button title={t.unblock} label={t.about(t.unblock, name)} kind="quiet" isSmall onPress={() => { attempt(() => chat.blocks.remove(id)) }} />}
      <IconButton icon="more" label={t.optionsOf(name)} color={theme.secondaryText} onPress={() => { show(name, <PersonSheet user={user} onOpen={onOpen} />) }} />
    </Row>
  )
}
