<?xml version="1.0" encoding="utf-8"?>
<LinearLayout xmlns:android="http://schemas.android.com/apk/res/android"
    android:layout_width="match_parent" android:layout_height="match_parent"
    android:orientation="vertical" android:fitsSystemWindows="true">
  <Toolbar android:id="@+id/toolbar" style="@style/Bar" android:contentInsetStartWithNavigation="0dp"
      android:navigationIcon="@drawable/back" android:navigationContentDescription="@string/back">
    <EditText android:id="@+id/query" style="@style/Field" android:layout_marginEnd="12dp"
        android:hint="@string/search_hint" android:inputType="text" android:imeOptions="actionSearch|flagNoExtractUi">
      <requestFocus/>
    </EditText>
  </Toolbar>
  <View style="@style/Line"/>
  <TextView android:id="@+id/note" style="@style/Faint" android:layout_width="match_parent"
      android:gravity="center" android:padding="32dp" android:textSize="15sp" android:visibility="gone"/>
  <ListView android:id="@+id/list" android:layout_width="match_parent" android:layout_height="match_parent"
      android:divider="@null"/>
</LinearLayout>
