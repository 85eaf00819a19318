// Package phonetest tests the SIP gateway through the sotto binary, against baresip, linphone,
// Kamailio and Chromium. All but one of its tests belong to the suite "sip".
package phonetest
