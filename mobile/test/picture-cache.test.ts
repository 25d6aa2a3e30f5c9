import { disk } from './cache-disk'

import { cacheFolder } from '../src/expo/picture-cache'
import type { CacheFolder } from '../src/phone'
import { avatarName, PictureCache, pictureName } from '../src/picture-cache'

const start = (limits?: PictureCache['limits']) => new PictureCache(cacheFolder?.('ann') as CacheFolder, limits)
// The content of a picture is its address.
const load = (cache: PictureCache, name: string, url = name) => new Promise(resolve => cache.follow(name, url, resolve))

test('a picture loads once, whatever its address is', async () => {
  const cache = start()
  const uris = await Promise.all([load(cache, 'a.jpg', 'monday'), load(cache, 'a.jpg', 'monday')])
  uris.push(await load(start(), 'a.jpg', 'tuesday'))
  expect([uris, disk.requests]).toEqual([Array(3).fill('file:///cache/madang-pictures/ann/a.jpg'), ['monday']])
})

test('above its bytes the cache deletes the least recently used, and after a start the oldest', async () => {
  const limits = { bytes: 9, files: 100 }
  const cache = start(limits)
  for (const name of ['zzz', 'bbb', 'ccc']) await load(cache, name)
  cache.find('zzz')
  await load(cache, 'ddd')
  expect(disk.names()).toEqual(['zzz', 'ccc', 'ddd'])
  const next = start(limits)
  await load(next, 'eeee')
  expect(disk.names()).toEqual(['ddd', 'eeee'])
  await load(next, 'larger than all')
  expect(disk.names()).toEqual(['larger than all'])
})

test('the number of files has a limit, also with downloads at the same time', async () => {
  const cache = start({ bytes: 100, files: 2 })
  await Promise.all(['a', 'b', 'c', 'd'].map(name => load(cache, name)))
  expect(disk.names()).toEqual(['c', 'd'])
})

test('a picture that the system has deleted loads again, and a start deletes an unfinished download', async () => {
  const cache = start()
  await load(cache, 'a')
  disk.files.clear()
  await load(cache, 'a')
  disk.serve = () => new Promise(() => {})
  void load(cache, 'b')
  expect([start().find('b'), disk.names(), disk.requests]).toEqual([undefined, ['a'], ['a', 'a', 'b']])
})

test('a failed download leaves no file, and a retry repeats it while it is followed', async () => {
  const cache = start()
  disk.serve = () => Promise.reject(new Error('no space left'))
  const outcomes: unknown[] = []
  cache.follow('a', 'a', uri => outcomes.push(uri))
  await new Promise(resolve => {
    const stop = cache.follow('b', 'b', () => {
      stop()
      setImmediate(resolve)
    })
  })
  expect([outcomes, disk.names()]).toEqual([[undefined], []])
  disk.serve = url => Promise.resolve(url)
  cache.retry()
  await new Promise(resolve => setImmediate(resolve))
  expect([outcomes, disk.names()]).toEqual([[undefined, cache.find('a')], ['a']])
})

test('a download that ends after the logout leaves no file, and none begins', async () => {
  const cache = start()
  let finish: (content: string) => void = () => {}
  disk.serve = () => new Promise(resolve => (finish = resolve))
  const late = load(cache, 'a')
  cache.close()
  cache.folder.clear()
  finish('private')
  expect([await late, await load(cache, 'b'), disk.names(), disk.requests]).toEqual([undefined, undefined, [], ['a']])
})

test('only a plain id becomes a name', () => {
  const file = { id: 'f1', name: '../x', type: 'image/gif', size: 1 }
  expect([true, false].map(wants => pictureName({ ...file, thumb: true }, wants))).toEqual(['f1.preview.jpg', 'f1.gif'])
  expect([pictureName(file, true), pictureName({ ...file, type: 'image/../x' }, true)]).toEqual(['f1.gif', 'f1.jpg'])
  expect(pictureName({ ...file, id: '../f1' }, true)).toBeUndefined()
  const paths = ['chat/inbox~ann/a1', 'chat/inbox~eve/e1?/a1', 'chat/inbox~eve/e1#/a1', 'chat/inbox~ann/..']
  const names = paths.map(path => avatarName(`https://node/api/v1/avatars/${path}`))
  expect(names).toEqual(['a1.avatar.jpg', undefined, undefined, undefined])
})
