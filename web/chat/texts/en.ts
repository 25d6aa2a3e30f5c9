import { count } from '../../ui/texts/en'

export const en = {
  otherLanguage: '한국어',
  otherLanguageCode: 'ko',

  // log in
  welcome: 'Welcome',
  welcomeText: 'Choose a name to start.',
  name: 'Your name',
  namePlaceholder: 'For example Ann',
  start: 'Start',
  userName: 'User name',
  password: 'Password',
  logIn: 'Log in',
  signUp: 'Create an account',
  signUpText: 'You choose the user name once. Others can find you by it.',
  displayName: 'Display name',
  registrationToken: 'Registration token',
  noPasswords: 'People log in to this server through another app.',
  haveAccount: 'I have an account',
  lookAround: 'Look in as a guest',
  logOut: 'Log out',
  loggedOut: 'Your login has ended. Log in again to continue.',
  connecting: 'Connecting…',

  // rooms
  rooms: 'Rooms',
  newRoom: 'New room',
  search: 'Search',
  searchFor: 'Search rooms, people and messages',
  clear: 'Clear',
  publicRooms: 'Public rooms',
  people: 'People',
  nothingFound: (words: string) => `Nothing found for “${words}”.`,
  noRooms: 'You are in no room yet.',
  findRooms: 'Look at the public rooms',
  members: (n: number) => count(n, 'member', 'members'),
  unread: (n: number) => `${n.toLocaleString('en')} unread`,
  you: 'You',
  draft: 'Draft:',
  chooseRoom: 'Choose a room to read and write.',
  back: 'Back to the rooms',
  roomName: 'Name of the room',
  roomPublic: 'Public: anybody can find it and write',
  roomPrivate: 'Private: only people who are invited',
  create: 'Create',
  join: 'Join',
  saveName: 'Save',
  menu: 'Your account',
  notifyOn: 'Show notifications',
  notifyOff: 'Hide notifications',
  notifyBlocked: 'The browser blocks notifications of this page. Allow them in its settings.',

  // notices
  invitedYou: (by: string, room: string) => `${by} invited you to ${room}`,
  mentionedYou: (by: string, room: string) => `${by} mentioned you in ${room}`,
  removedYou: (room: string) => `You are no longer a member of ${room}`,
  bannedYou: (room: string) => `You were banned from ${room}`,
  somebody: 'Somebody',
  open: 'Open',
  offline: 'No connection. You can go on writing: messages are sent when it returns.',

  badUserName: 'A user name has up to 60 letters (a–z), digits and . _ - only.',
}

export type Texts = typeof en
