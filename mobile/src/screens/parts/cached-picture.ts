import { useContext, useEffect, useMemo, useState } from 'react'
import { PictureCacheContext } from '../../session/context'

interface CachedPicture {
  readonly uri: string | undefined
  readonly hasFailed: boolean
  /** onError of the Image. It loads a deleted copy again at once, and a damaged one at the next mount. */
  readonly onError: () => void
}

/**
 * useCachedPicture returns the phone's copy of a picture, and downloads a missing one from url.
 * It returns url only without a cache or a name, because Android would keep that picture after a logout.
 */
export function useCachedPicture(name: string | undefined, url: string | undefined): CachedPicture {
  const cache = useContext(PictureCacheContext)
  const found = useMemo(() => name && cache?.find(name), [cache, name])
  const [loaded, setLoaded] = useState<{ name: string; uri?: string | undefined; hasFailed?: boolean }>()
  const [broken, setBroken] = useState<string>()
  const outcome = loaded?.name === name ? loaded : undefined
  const copy = outcome ? outcome.uri : found
  useEffect(() => {
    if (!cache || !name || !url || copy) return undefined
    return cache.follow(name, url, uri => {
      setLoaded({ name, uri, hasFailed: !uri })
    })
  }, [cache, name, url, copy])

  const uri = cache && name ? copy : url
  const hasFailed = uri ? uri === broken : outcome?.hasFailed === true
  const onError = () => {
    if (cache && name && !cache.find(name)) {
      setLoaded({ name })
      return
    }
    setBroken(uri)
    if (name) cache?.remove(name)
  }
  return { uri: hasFailed ? undefined : uri, hasFailed, onError }
}
