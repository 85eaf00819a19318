// Applies one libsrtp AES-GCM session to RTP packets.
//
// Usage: libsrtp protect|unprotect KEY_AND_SALT
// The key, and the packets on standard input and output, are hexadecimal, one packet per line.
#include <srtp2/srtp.h>
#include <stdio.h>
#include <string.h>

enum { max_packet = 2048, salt_len = 12 };

static int decode_hex(const char *text, unsigned char *out, int capacity) {
  int n = 0;
  while (n < capacity && sscanf(text + 2 * n, "%2hhx", &out[n]) == 1) n++;
  return n;
}

int main(int argc, char **argv) {
  if (argc != 3) return 2;
  int protect = strcmp(argv[1], "protect") == 0;
  unsigned char key[32 + salt_len];
  srtp_policy_t policy = {.key = key, .window_size = 128};
  if (decode_hex(argv[2], key, sizeof key) == sizeof key) {
    srtp_crypto_policy_set_aes_gcm_256_16_auth(&policy.rtp);
  } else {
    srtp_crypto_policy_set_aes_gcm_128_16_auth(&policy.rtp);
  }
  policy.rtcp = policy.rtp;
  policy.ssrc.type = protect ? ssrc_any_outbound : ssrc_any_inbound;

  srtp_t session;
  srtp_err_status_t status = srtp_init();
  if (!status) status = srtp_create(&session, &policy);

  char line[2 * max_packet + 2];
  _Alignas(4) unsigned char packet[max_packet + SRTP_MAX_TRAILER_LEN];
  while (!status && fgets(line, sizeof line, stdin)) {
    int n = decode_hex(line, packet, max_packet);
    status = protect ? srtp_protect(session, packet, &n) : srtp_unprotect(session, packet, &n);
    for (int i = 0; i < n; i++) printf("%02x", packet[i]);
    putchar('\n');
  }
  if (status) fprintf(stderr, "libsrtp status %d\n", status);
  return status != 0;
}
