// libwebrtc binds a receiver's transform to the SSRC that the remote description names, and decodes the
// section's other streams without it. If the description names none, the transform covers every stream
// that the section ever gets. A client therefore attaches its transforms under an offer without SSRCs.

/**
 * Returns an offer in which only the sections that already receive have SSRCs, so that their streams are
 * not interrupted. A section whose mid the browser might parse differently counts as new.
 */
export function makeUnsignaledOffer(sdp: string, transceivers: readonly Pick<RTCRtpTransceiver, 'mid' | 'currentDirection'>[]): string {
  // Firefox binds the transform to the receiver, and would roll this offer back when it gets the real one.
  if (navigator.userAgent.includes('Firefox/')) return sdp;
  const receiving = transceivers.filter(({ currentDirection }) => currentDirection === 'recvonly').map(({ mid }) => `a=mid:${mid}`);
  return sdp.split(/(?<=\n)(?=m=)/).map((section) => {
    const [mid = '', ...others] = section.split(/\r?\n/).filter((line) => /^a=mid/i.test(line));
    return receiving.includes(mid) && others.length === 0 ? section : section.replace(/(?<=\n)a=ssrc[^\n]*\n?/gi, '');
  }).join('');
}
