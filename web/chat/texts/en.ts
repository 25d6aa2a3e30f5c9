import { count } from '../../ui/texts/en'
import { list } from './list.en'

export const en = {
  list,
  otherLanguage: '한국어',
  otherLanguageCode: 'ko',

  // log in
  welcome: 'Welcome',
  welcomeText: 'Choose a name to get started.',
  name: 'Your name',
  namePlaceholder: 'e.g. Ann',
  start: 'Start',
  userName: 'User name',
  password: 'Password',
  logIn: 'Log in',
  signUp: 'Create an account',
  signUpText: 'Others can find you by your user name. You can’t change it later.',
  displayName: 'Display name',
  registrationToken: 'Registration token',
  noPasswords: 'People log in to this server through another app.',
  haveAccount: 'I already have an account',
  lookAround: 'Continue as a guest',
  logOut: 'Log out',
  loggedOut: 'You’ve been logged out. Log in again to continue.',
  connecting: 'Connecting…',

  // rooms
  rooms: 'Chats',
  search: 'Search',
  searchFor: 'Search rooms, people and messages',
  clear: 'Clear',
  publicRooms: 'Public rooms',
  people: 'People',
  nothingFound: (words: string) => `No results for “${words}”.`,
  roomsLoadWhenOnline: 'Your chats will load when you’re connected.',
  noRooms: 'No chats yet.',
  findRooms: 'Browse public rooms',
  members: (n: number) => count(n, 'member', 'members'),
  unread: (n: number) => `${n.toLocaleString('en')} unread`,
  you: 'You',
  draft: 'Draft:',
  chooseRoom: 'Choose a room to start chatting.',
  back: 'Back to the rooms',
  create: 'Create',
  join: 'Join',
  menu: 'Your account',
  accountMenu: {
    profile: 'Edit profile',
    contacts: 'Contacts',
    notifications: 'Notifications',
    privacy: 'Privacy',
    devices: 'Devices',
    rules: 'Admin settings',
    console: 'Console',
    invite: 'Invite a new user',
  },
  notifyOn: 'Turn on notifications',
  notifyOffer: 'Don’t miss a message.',
  notifyIsOn: 'Notifications are on.',
  notNow: 'Not now',
  notifyGeneral: 'New message',

  // notices
  invitedYou: (by: string, room: string) => `${by} invited you to ${room}`,
  mentionedYou: (by: string, room: string) => `${by} mentioned you in ${room}`,
  removedYou: (room: string) => `You’re no longer a member of ${room}`,
  bannedYou: (room: string) => `You were banned from ${room}`,
  somebody: 'Someone',
  open: 'Open',
  offline: 'No connection. Your messages will be sent when you’re back online.',
  busy: 'The server is busy. You’ll be connected automatically.',
  behind: 'This chat may not be up to date. Your messages will be sent when the server recovers.',

  badUserName: 'A user name can have up to 60 letters (a–z), numbers, periods, underscores and hyphens.',
}

export type Texts = typeof en
