<?xml version="1.0" encoding="utf-8"?>
<manifest xmlns:android="http://schemas.android.com/apk/res/android" package="madang.sample" android:versionCode="1" android:versionName="1">
  <uses-sdk android:minSdkVersion="24" android:targetSdkVersion="37"/>
  <uses-permission android:name="android.permission.INTERNET"/>
  <uses-permission android:name="android.permission.ACCESS_NETWORK_STATE"/>
  <uses-permission android:name="android.permission.ACCESS_LOCAL_NETWORK"/>

  <application android:name=".ChatApp" android:label="@string/app_name" android:icon="@drawable/logo"
      android:theme="@style/App" android:supportsRtl="true" android:networkSecurityConfig="@xml/network">
    <activity android:name=".RoomsActivity" android:exported="true">
      <intent-filter>
        <action android:name="android.intent.action.MAIN"/>
        <category android:name="android.intent.category.LAUNCHER"/>
      </intent-filter>
    </activity>
    <activity android:name=".LoginActivity" android:windowSoftInputMode="adjustResize"/>
    <activity android:name=".ConversationActivity" android:windowSoftInputMode="adjustResize"/>
    <activity android:name=".SearchActivity" android:windowSoftInputMode="stateVisible|adjustResize"/>
  </application>
</manifest>
