"""Usage: aiortc-whip.py URL TOKEN FREQUENCY. Publishes a test pattern and a tone over WHIP until it is killed."""
import asyncio
import sys
import urllib.request

from aiortc import RTCConfiguration, RTCPeerConnection, RTCSessionDescription
from aiortc.contrib.media import MediaPlayer


async def publish(url, token, frequency):
    pc = RTCPeerConnection(RTCConfiguration(iceServers=[]))
    pc.addTrack(MediaPlayer(f"sine=frequency={frequency}:sample_rate=48000,arealtime", format="lavfi").audio)
    pc.addTrack(MediaPlayer("testsrc=size=320x180:rate=10,format=yuv420p,realtime", format="lavfi").video)
    await pc.setLocalDescription(await pc.createOffer())
    headers = {"Content-Type": "application/sdp", "Authorization": f"Bearer {token}"}
    with urllib.request.urlopen(urllib.request.Request(url, pc.localDescription.sdp.encode(), headers)) as response:
        await pc.setRemoteDescription(RTCSessionDescription(response.read().decode(), "answer"))
    await asyncio.Event().wait()


asyncio.run(publish(*sys.argv[1:]))
