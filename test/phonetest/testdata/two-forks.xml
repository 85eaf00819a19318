<?xml version="1.0"?>
<!-- A carrier for SIPp. After the answer, RTP must go to port 7000 (the callee), not 7002 (an announcement server). -->
<scenario name="two forks">
  <recv request="INVITE" rrs="true"><action>
    <ereg regexp=".*" search_in="hdr" header="Via:" assign_to="via"/>
    <ereg regexp=".*" search_in="hdr" header="From:" assign_to="from"/>
    <ereg regexp=".*" search_in="hdr" header="To:" assign_to="to"/>
    <ereg regexp=".*" search_in="hdr" header="CSeq:" assign_to="cseq"/>
  </action></recv>
  <send><![CDATA[
SIP/2.0 183 Session Progress
Via:[$via]
From:[$from]
To:[$to];tag=callee
Call-ID: [call_id]
CSeq:[$cseq]
Contact: <sip:callee@[local_ip]:[local_port]>
Require: 100rel
RSeq: 1
Allow: INVITE, ACK, BYE, CANCEL, PRACK, UPDATE
Content-Type: application/sdp
Content-Length: [len]

v=0
o=- 7000 1 IN IP4 [local_ip]
s=-
c=IN IP4 [local_ip]
t=0 0
m=audio 7000 RTP/AVP 0

  ]]></send>
  <recv request="PRACK"/>
  <send><![CDATA[
SIP/2.0 200 OK
[last_Via:]
[last_From:]
[last_To:]
[last_Call-ID:]
[last_CSeq:]
Content-Length: 0

  ]]></send>
  <send><![CDATA[
SIP/2.0 183 Session Progress
Via:[$via]
From:[$from]
To:[$to];tag=server
Call-ID: [call_id]
CSeq:[$cseq]
Contact: <sip:server@[local_ip]:[local_port]>
Require: 100rel
RSeq: 1
Allow: INVITE, ACK, BYE, CANCEL, PRACK, UPDATE
Content-Type: application/sdp
Content-Length: [len]

v=0
o=- 7002 1 IN IP4 [local_ip]
s=-
c=IN IP4 [local_ip]
t=0 0
m=audio 7002 RTP/AVP 0

  ]]></send>
  <recv request="PRACK"/>
  <send><![CDATA[
SIP/2.0 200 OK
[last_Via:]
[last_From:]
[last_To:]
[last_Call-ID:]
[last_CSeq:]
Content-Length: 0

  ]]></send>
  <send><![CDATA[
SIP/2.0 200 OK
Via:[$via]
From:[$from]
To:[$to];tag=callee
Call-ID: [call_id]
CSeq:[$cseq]
Contact: <sip:callee@[local_ip]:[local_port]>
Content-Length: 0

  ]]></send>
  <recv request="ACK"/>
  <recv request="BYE"/>
  <send><![CDATA[
SIP/2.0 200 OK
[last_Via:]
[last_From:]
[last_To:]
[last_Call-ID:]
[last_CSeq:]
Content-Length: 0

  ]]></send>
</scenario>
