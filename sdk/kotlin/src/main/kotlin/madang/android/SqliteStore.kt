package madang.android

import android.database.Cursor
import android.database.sqlite.SQLiteDatabase
import madang.Store
import java.io.ByteArrayOutputStream
import java.io.Closeable
import java.io.File

/** A store in Android's SQLite. Put the file into `Context.noBackupFilesDir`, so that no other phone gets the login. */
class SqliteStore(file: File) :
    Store,
    Closeable {
    private val db by lazy {
        SQLiteDatabase.openOrCreateDatabase(file, null).apply {
            rawQuery("PRAGMA secure_delete = ON", null).rows {}
            execSQL("PRAGMA synchronous = FULL")
            execSQL("CREATE TABLE IF NOT EXISTS madang (name TEXT, start INTEGER, part BLOB, PRIMARY KEY (name, start))")
        }
    }

    override fun keys(): List<String> = db.rawQuery("SELECT name FROM madang WHERE start = 0", null).rows { it.getString(0) }

    override fun get(key: String): String? {
        val bytes = ByteArrayOutputStream()
        val parts = db.rawQuery("SELECT part FROM madang WHERE name = ? ORDER BY start", arrayOf(key))
        return if (parts.rows { bytes.write(it.getBlob(0)) }.isEmpty()) null else bytes.toString("UTF-8")
    }

    override fun set(key: String, value: String?) {
        db.beginTransaction()
        try {
            db.delete("madang", "name = ?", arrayOf(key))
            value?.toByteArray()?.let { bytes ->
                for (start in 0..bytes.size step PART_BYTES) {
                    val part = bytes.copyOfRange(start, minOf(start + PART_BYTES, bytes.size))
                    db.execSQL("INSERT INTO madang VALUES (?, ?, ?)", arrayOf<Any>(key, start, part))
                }
            }
            db.setTransactionSuccessful()
        } finally {
            db.endTransaction()
        }
    }

    override fun close() = db.close()
}

private const val PART_BYTES = 512 * 1024 // a cursor cannot read a row of 2 MB

private fun <T> Cursor.rows(read: (Cursor) -> T) = use { buildList { while (moveToNext()) add(read(this@rows)) } }
