package madang.sample

import android.app.Activity
import android.content.pm.PackageManager
import android.os.Build
import kotlinx.coroutines.Dispatchers
import kotlinx.coroutines.withContext
import java.net.Inet6Address
import java.net.InetAddress
import java.net.URI

private const val ANDROID_17 = 37
private const val PERMISSION = "android.permission.ACCESS_LOCAL_NETWORK"

/** From Android 17 on, a connection to the local network times out until the user allows it. Other nodes need no question. */
suspend fun Activity.askForLocalNetwork(url: String, sdk: Int = Build.VERSION.SDK_INT) {
    if (sdk < ANDROID_17 || checkSelfPermission(PERMISSION) == PackageManager.PERMISSION_GRANTED) return
    if (isLocal(URI(url).host)) requestPermissions(arrayOf(PERMISSION), 0)
}

/** Even the lookup of a name in .local needs the permission. Without a network, the next screen asks again. */
private suspend fun isLocal(host: String) = host.endsWith(".local") ||
    withContext(Dispatchers.IO) { runCatching { InetAddress.getAllByName(host).any(::isLocal) }.getOrDefault(false) }

private fun isLocal(address: InetAddress): Boolean {
    val isUniqueLocal = address is Inet6Address && address.address[0].toInt() and 0xfe == 0xfc
    return address.isSiteLocalAddress || address.isLinkLocalAddress || isUniqueLocal
}
