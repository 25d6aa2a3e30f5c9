// The texts of the panels beside a room.
import { count } from '../../ui/texts/en'

export const panelsEn = {
  thread: 'Thread',
  noThreads: (action: string) => `No threads yet. Choose “${action}” on a message to start one.`,

  searchHint: 'Type words, choose a writer, or both.',
  chooseWriter: 'Filter by writer',
  writtenBy: (who: string) => `From ${who}`,
  noMessages: 'No messages found.',

  members: 'Members',
  searchMembers: 'Search members',
  noMembers: 'No members found.',
  role: { owner: 'Owner', operator: 'Operator' },
  isMuted: 'Muted',
  manage: (who: string) => `Manage ${who}`,
  make: { owner: 'Make owner', operator: 'Make operator', member: 'Make regular member' },
  ownerAsk: (who: string) => `Make ${who} an owner? Owners can change all settings and delete the room. You won’t be able to undo this.`,
  remove: 'Remove from room',
  removeAsk: (who: string) => `Remove ${who} from this room?`,

  invitePeople: 'Invite people',
  whomToInvite: 'People to invite',
  invite: 'Invite',
  added: (n: number) => `Added ${count(n, 'person', 'people')}`,
  invitationsSent: (n: number) => `Sent ${count(n, 'invitation', 'invitations')}`,
  areBanned: (names: readonly string[]) => `${names.join(', ')} ${names.length === 1 ? 'is' : 'are'} banned from this room.`,
  liftBan: 'Unban them to invite them.',
  askToLiftBan: 'Ask an owner or operator to unban them.',
  unbanAndInvite: 'Unban and invite',

  lastMemberAsk: (room: string) => `Leave “${room}”? You’re its last member, so it will have no owner. To remove it for good, delete it in the settings.`,
  onlyOwner: 'You’re the only owner. Choose a new one, or no member will be able to change or delete this room.',
  maybeOnlyOwner: 'You may be the only owner. Choose a new one, so that someone can still change or delete this room.',
  newOwner: (who: string) => `${who} will become an owner.`,
  appointAndLeave: 'Make owner and leave',
  leaveAnyway: 'Leave anyway',

  announce: 'Post an announcement',
  announceHint: 'Everyone sees it at the top of the room.',
  post: 'Post',

  settings: 'Room settings',
  name: 'Room name',
  topic: 'Topic',
  topicPlaceholder: 'What is this room about?',
  saved: 'Changes saved',
  visibility: 'Who can join',
  kinds: { private: 'Private: by invitation', public: 'Public: anyone' },
  publicAsk: 'Make this room public? Anyone will be able to find it and read all of its history.',
  makePublic: 'Make public',
  history: 'History for new members',
  histories: { all: 'Visible', joined: 'Hidden' },
  defaultNotifications: 'Default notifications',
  bySize: 'Automatic, by room size',
  freezeHint: 'In a frozen room, only owners and operators can send messages.',
  onHold: 'This room is on hold. Messages can’t be edited or deleted.',
  deleteRoom: 'Delete room',
  deleteAsk: (room: string) => `Delete “${room}” and all its messages for everyone? This can’t be undone.`,
}

export type PanelTexts = typeof panelsEn
