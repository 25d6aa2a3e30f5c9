import type { Attachment, DiskFile, Vault } from '@madang/chat'
import { launchImageLibraryAsync } from 'expo-image-picker'
import { expoPictures } from '../src/expo/pictures'
import { pictureURI, vaultOf } from '../src/pictures'
import { openSaved } from '../src/saved'
import { mockPhone } from './phone'

// A picture's content is its size in pixels, such as "4000x3000".
const mockDisk = { files: new Map<string, string>(), home: 'file:///v1', isFull: false, held: 0 }

jest.mock('expo-image-picker', () => ({ launchImageLibraryAsync: jest.fn() }))
jest.mock('expo-file-system', () => {
  class Entry {
    uri: string
    constructor(...parts: (string | Entry)[]) { this.uri = parts.map(part => typeof part === 'string' ? part : part.uri).join('/') }
    get within() { return [...mockDisk.files.keys()].filter(uri => `${uri}/`.startsWith(`${this.uri}/`)) }
    get exists() { return this.within.length > 0 }
    get name() { return this.uri.replace(/.*\//, '') }
    get size() { return mockDisk.files.get(this.uri)?.length }
    create() {}
    delete() {
      if (!this.exists) throw new Error('no such file')
      for (const uri of this.within) mockDisk.files.delete(uri)
    }
    copySync(to: Entry) {
      if (!this.exists || to.exists) throw new Error('cannot copy')
      mockDisk.files.set(to.uri, mockDisk.isFull ? '' : mockDisk.files.get(this.uri) ?? '')
      if (mockDisk.isFull) throw new Error('no space left')
    }
    move(to: Entry) {
      this.copySync(to)
      this.delete()
    }
    open() {
      const bytes = Uint8Array.from(mockDisk.files.get(this.uri) ?? '', letter => letter.charCodeAt(0))
      mockDisk.held++
      let isOpen = true
      return {
        offset: 0,
        async readBytes(length: number) { // as from Expo 58 on
          await Promise.resolve()
          if (!isOpen) throw new Error('the handle is closed')
          return bytes.slice(this.offset, this.offset + length)
        },
        close() {
          isOpen = false
          mockDisk.held--
        },
      }
    }
    rename(name: string) { this.move(new Entry(this.uri.replace(/[^/]*$/, name))) }
  }
  const Paths = { get cache() { return new Entry(mockDisk.home, 'cache') }, get document() { return new Entry(mockDisk.home, 'documents') } }
  return { File: Entry, Directory: Entry, Paths }
})
jest.mock('expo-image-manipulator', () => {
  let count = 0
  const hold = <T>(native: T) => {
    mockDisk.held++
    return { ...native, release() { mockDisk.held-- } }
  }
  function manipulate(source: string) {
    const [width, height] = mockDisk.files.get(source)?.split('x').map(Number) ?? []
    const size = { width, height }
    const saveAsync = ({ format }: { format: string }) => {
      const uri = `${mockDisk.home}/cache/${++count}.${format}`
      mockDisk.files.set(uri, [size.width, size.height].join('x'))
      return { uri, ...size }
    }
    const renderAsync = () => height ? hold({ ...size, saveAsync }) : Promise.reject(new Error('cannot decode'))
    const resize = (to: object) => {
      Object.assign(size, to)
      return { renderAsync }
    }
    return hold({ renderAsync, resize })
  }
  return { SaveFormat: { JPEG: 'jpeg' }, ImageManipulator: { manipulate } }
})

function pick(limit: number, ...contents: string[]) {
  const assets = contents.map((content, i) => {
    const uri = `${mockDisk.home}/cache/original${i}.heic`
    mockDisk.files.set(uri, content)
    return { uri, fileName: i === 0 ? 'IMG.0.HEIC' : null, width: 0, height: 0 }
  })
  jest.mocked(launchImageLibraryAsync).mockResolvedValue(assets.length > 0 ? { canceled: false, assets } : { canceled: true, assets: null })
  return expoPictures().pick(limit)
}

const phone = mockPhone({ pictures: expoPictures() })
const vaultFor = async (user: string) => vaultOf(phone, await openSaved(phone.databases, phone.url, user), user) as Vault
const contentsOf = (attachments?: readonly Attachment[]) => attachments?.map(attachment => mockDisk.files.get(pictureURI(attachment)))
const documents = () => [...mockDisk.files.keys()].filter(uri => uri.includes('/documents/'))

beforeEach(() => {
  Object.assign(mockDisk, { files: new Map(), home: 'file:///v1', isFull: false })
  phone.files.clear()
})

test('picked pictures become JPEGs of at most 2,048 pixels', async () => {
  const picked = await pick(4, '4000x3000', '3000x4000', '640x480', '9000x1')
  expect(contentsOf(picked)).toEqual(['2048x1536', '1536x2048', '640x480', '2048x1'])
  expect(picked[0]).toMatchObject({ name: 'IMG.0.jpg', width: 2048, height: 1536, data: { type: 'image/jpeg', size: 9 } })
  expect(picked[1]?.name).toBe('picture.jpg')
  expect([...mockDisk.files.keys()]).toEqual(picked.map(pictureURI)) // the originals, which can have a location, are gone
  expect(mockDisk.held).toBe(0)
})

test('the picker keeps the limit, and explains a damaged picture', async () => {
  expect(await pick(10)).toEqual([])
  expect(await pick(1, '1x1', '2x2')).toHaveLength(1)
  await expect(pick(2, 'junk', '1x1')).rejects.toThrow('cannot be read')
  expect([...mockDisk.files.keys()].filter(uri => uri.includes('original'))).toEqual([])
  expect(mockDisk.held).toBe(0)
})

test('an unsent picture outlasts an empty cache and a new path of the app', async () => {
  await (await vaultFor('ann')).set('club/1', await pick(2, '10x20', '30x40'))
  mockDisk.files = new Map(documents().map(uri => [uri.replace('v1', 'v2'), mockDisk.files.get(uri) ?? '']))
  mockDisk.home = 'file:///v2'
  const vault = await vaultFor('ann')
  expect(await vault.keys()).toEqual(['club/1'])
  const kept = await vault.get('club/1')
  expect(contentsOf(kept)).toEqual(['10x20', '30x40'])
  expect(kept?.[0]).toMatchObject({ name: 'IMG.0.jpg', width: 10 })
  await vault.remove('club/1')
  expect([documents(), await vault.keys(), await vault.get('club/1')]).toEqual([[], [], undefined])
})

test('an unsent file can be read in parts', async () => {
  const vault = await vaultFor('ann')
  await vault.set('club/1', await pick(1, '10x20'))
  const data = (await vault.get('club/1'))?.[0]?.data as DiskFile
  expect(String.fromCharCode(...await data.read?.(2, 2) ?? [])).toBe('x2')
  expect(mockDisk.held).toBe(0)
})

test('each message and user has a copy of their own', async () => {
  const [ann, bob] = [await vaultFor('ann'), await vaultFor('bob')]
  const picked = await pick(1, '10x20')
  await Promise.all([ann.set('club/1', picked), ann.set('work/1', picked), bob.set('club/1', picked)])
  await ann.remove('club/1')
  expect(contentsOf(await ann.get('work/1'))).toEqual(['10x20'])
  await ann.clear()
  expect([await ann.keys(), mockDisk.files.size, contentsOf(await bob.get('club/1'))]).toEqual([[], 1, ['10x20']])
})

test('a copy that a full disk has cut short is never returned', async () => {
  const vault = await vaultFor('ann')
  const picked = await pick(1, '10x20')
  mockDisk.isFull = true
  await expect(vault.set('club/1', picked)).rejects.toThrow('no space')
  expect([await vault.get('club/1'), documents()]).toEqual([undefined, []])
})
