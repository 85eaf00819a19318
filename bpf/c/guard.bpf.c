/* The guard: what comes to a port of the TURN server from somebody who has
 * no allocation is either a STUN message, and not too many of them, or it goes
 * no further. Whoever has one passes, whatever he sends. So does whoever is in
 * a meeting at the port that the server shares with media. */
#include <linux/bpf.h>
#include <linux/if_ether.h>
#include <linux/if_packet.h>
#include <linux/in.h>
#include <linux/ip.h>
#include <linux/ipv6.h>
#include <linux/pkt_cls.h>
#include <linux/udp.h>
#include <bpf/bpf_endian.h>
#include <bpf/bpf_helpers.h>

#include "parse.h"

#define STUN_HEADER 20 /* RFC 8489 §5 */
#define STUN_COOKIE bpf_htonl(0x2112a442)
#define BINDING bpf_htons(0x0001)

#define VLAN 0x0fff      /* the number in a tag */
#define LATER 0x1fff     /* a piece of a datagram that is not its first, by IPv4 */
#define LATER_V6 0xfff8  /* the same by IPv6 */
#define MOST_HEADERS 8   /* extension headers of one packet */

/* What became of a packet to a guarded port. */
enum guard_verdict {
	KNOWN,     /* of a 5-tuple with an allocation or a meeting */
	ALLOWED,   /* from a network that may send as much as it likes */
	STRANGER,  /* STUN, within what a stranger may send */
	DENIED,    /* dropped: from a network that may send nothing */
	MALFORMED, /* dropped: neither STUN nor ChannelData */
	STRAY,     /* dropped: ChannelData of somebody without an allocation */
	FLOOD,     /* dropped: more than a stranger may send */
	GUARD_VERDICTS,
};

enum { ALLOW = 1, DENY = 2 };

struct port {
	struct addr local;
	__be16 port;
	__u16 zero;
};

/* What a guarded port is. */
struct watched {
	__u64 packet_time; /* that one packet of a stranger takes of his time, in nanoseconds */
	__u32 media;       /* meetings are there, too */
	__u32 zero;
};

/* A 5-tuple with an allocation; local is 0 for a client of a meeting, who may
 * send to whichever address of this machine. */
struct session {
	struct addr local, remote;
	__be16 local_port, remote_port;
};

struct network {
	__u32 bits; /* of the mapped form */
	struct addr addr;
};

/* How much a stranger may be ahead of his time, in nanoseconds. */
volatile const __u64 burst_time = 1;

/* Whether Binding requests of RFC 3489, which have no magic cookie, count as STUN. */
volatile const __u8 classic_stun = 0;

struct {
	__uint(type, BPF_MAP_TYPE_HASH);
	__uint(max_entries, 1);
	__type(key, struct port);
	__type(value, struct watched);
} guarded SEC(".maps");

struct {
	__uint(type, BPF_MAP_TYPE_HASH);
	__uint(map_flags, BPF_F_NO_PREALLOC);
	__uint(max_entries, 1);
	__type(key, struct session);
	__type(value, __u8);
} sessions SEC(".maps");

struct {
	__uint(type, BPF_MAP_TYPE_LPM_TRIE);
	__uint(map_flags, BPF_F_NO_PREALLOC);
	__uint(max_entries, 1);
	__type(key, struct network);
	__type(value, __u8);
} networks SEC(".maps");

/* When a stranger's time is up to; those not heard of for long make room. */
struct {
	__uint(type, BPF_MAP_TYPE_LRU_HASH);
	__uint(max_entries, 1);
	__type(key, struct addr);
	__type(value, __u64);
} sources SEC(".maps");

struct {
	__uint(type, BPF_MAP_TYPE_PERCPU_ARRAY);
	__uint(max_entries, GUARD_VERDICTS);
	__type(key, __u32);
	__type(value, __u64);
} guard_verdicts SEC(".maps");

/* Only named so that the types get into the object's BTF, for the Go side. */
const enum guard_verdict *unused_verdict __attribute__((unused));

/* Drivers join datagrams of one length and one sender that arrive together, if
 * the socket takes them so. The first then speaks for all. */
static __always_inline __u32 packets(struct __sk_buff *skb)
{
	return skb->gso_size && skb->gso_segs ? skb->gso_segs : 1;
}

static __always_inline int end(struct __sk_buff *skb, enum guard_verdict v)
{
	__u32 key = v;
	__u64 *n = bpf_map_lookup_elem(&guard_verdicts, &key);

	if (n)
		*n += packets(skb);
	return v >= DENIED ? TC_ACT_SHOT : TC_ACT_UNSPEC;
}

/* Looks for UDP where parse does not: behind IP options and extension headers,
 * in the first piece of a datagram, before bytes that belong to nothing. The
 * stack takes all that, and so do sockets. OTHER is for others to judge: no UDP,
 * or a later piece, which says no port and is nothing without the first. IPsec
 * knows by itself whom it lets in. OPTIONS: there is no end of headers. */
static __always_inline enum verdict dig(struct __sk_buff *skb, struct packet *p)
{
	__u32 at = sizeof(struct ethhdr);
	struct {
		__u8 next, len;
		__be16 offset;
	} more;
	struct ipv6hdr v6;
	struct iphdr v4;
	__u8 next;

	if (skb->protocol == bpf_htons(ETH_P_IP)) {
		if (bpf_skb_load_bytes(skb, at, &v4, sizeof(v4)) || v4.ihl < 5 || v4.frag_off & bpf_htons(LATER))
			return OTHER;
		mapped(&p->key.remote, v4.saddr);
		mapped(&p->key.local, v4.daddr);
		next = v4.protocol;
		at += v4.ihl * 4;
	} else {
		if (bpf_skb_load_bytes(skb, at, &v6, sizeof(v6)))
			return OTHER;
		__builtin_memcpy(&p->key.remote, &v6.saddr, sizeof(struct addr));
		__builtin_memcpy(&p->key.local, &v6.daddr, sizeof(struct addr));
		next = v6.nexthdr;
		at += sizeof(v6);
		/* The verifier of Linux 6.1 rejects the loop that clang makes of this. */
#pragma unroll
		for (int i = 0; i <= MOST_HEADERS; i++) {
			if (next != IPPROTO_HOPOPTS && next != IPPROTO_ROUTING && next != IPPROTO_DSTOPTS && next != IPPROTO_FRAGMENT)
				break;
			if (i == MOST_HEADERS)
				return OPTIONS;
			if (bpf_skb_load_bytes(skb, at, &more, sizeof(more)))
				return OTHER;
			if (next == IPPROTO_FRAGMENT && more.offset & bpf_htons(LATER_V6))
				return OTHER;
			at += next == IPPROTO_FRAGMENT ? 8 : 8 * (more.len + 1);
			next = more.next;
		}
	}
	if (next != IPPROTO_UDP || bpf_skb_load_bytes(skb, at, &p->udp, sizeof(p->udp)))
		return OTHER;
	p->l3 = at - sizeof(struct ethhdr);
	p->len = bpf_ntohs(p->udp.len);
	p->key.remote_port = p->udp.source;
	p->key.local_port = p->udp.dest;
	if (bpf_skb_load_bytes(skb, at + sizeof(p->udp), p->word, sizeof(p->word)))
		p->word[0] = p->word[1] = 0; /* MALFORMED, by its length */
	return MISS;
}

/* MALFORMED unless it is a STUN message as long as it says (RFC 8489 §5). */
static __always_inline enum guard_verdict shape(struct __sk_buff *skb, const struct packet *p, int media)
{
	__u32 len = skb->gso_size ? skb->gso_size : p->len - sizeof(struct udphdr);
	__u16 type = bpf_ntohs(p->word[0]), said = bpf_ntohs(p->word[1]);
	__be32 cookie = 0;

	if (is_channel(p->word[0]))
		return STRAY;
	if (type >> 14 || len < STUN_HEADER || said & 3 || said + STUN_HEADER != len)
		return MALFORMED;
	if (classic_stun && !media && p->word[0] == BINDING)
		return STRANGER;
	if (bpf_skb_load_bytes(skb, LOOKED_AT(p->l3), &cookie, sizeof(cookie)) || cookie != STUN_COOKIE)
		return MALFORMED;
	return STRANGER;
}

/* One customer is an IPv4 address or a network of 64 bits. Two packets at the
 * same moment may count as one. */
static __always_inline enum guard_verdict patience(struct addr from, __u64 time)
{
	__u64 now = bpf_ktime_get_coarse_ns(), *until, next;

	if (from.word[0] || from.word[1] || from.word[2] != MAPPED) {
		from.word[2] = 0;
		from.word[3] = 0;
	}
	until = bpf_map_lookup_elem(&sources, &from);
	if (!until) {
		next = now + time;
		bpf_map_update_elem(&sources, &from, &next, BPF_ANY);
		return STRANGER;
	}
	next = *until > now ? *until : now;
	if (next - now > burst_time)
		return FLOOD;
	*until = next + time;
	return STRANGER;
}

static __always_inline int known(const struct packet *p, int media)
{
	struct session s = {};

	s.remote = p->key.remote;
	s.local_port = p->key.local_port;
	s.remote_port = p->key.remote_port;
	if (media && bpf_map_lookup_elem(&sessions, &s))
		return 1;
	s.local = p->key.local;
	return bpf_map_lookup_elem(&sessions, &s) != 0;
}

SEC("tc")
int guard_tcx(struct __sk_buff *skb)
{
	struct packet p = {};
	struct port port = {};
	struct watched *at;
	struct network network = {};
	enum guard_verdict v;
	enum verdict found;
	__u32 want = LOOKED_AT(sizeof(struct ipv6hdr));
	__u8 *list;

	/* The stack takes what is for this address in a frame for everybody, and a tag without a number for none. */
	if (skb->pkt_type == PACKET_OTHERHOST || (skb->vlan_present && skb->vlan_tci & VLAN))
		return TC_ACT_UNSPEC;
	if (skb->protocol != bpf_htons(ETH_P_IP) && skb->protocol != bpf_htons(ETH_P_IPV6))
		return TC_ACT_UNSPEC;
	if (bpf_skb_pull_data(skb, skb->len < want ? skb->len : want))
		return TC_ACT_UNSPEC;
	found = parse((void *)(long)skb->data, (void *)(long)skb->data_end, &p);
	if (found != MISS)
		found = dig(skb, &p);
	if (found == OPTIONS)
		return end(skb, MALFORMED); /* whatever for: nobody means well by so many */
	if (found != MISS)
		return TC_ACT_UNSPEC;
	port.local = p.key.local;
	port.port = p.key.local_port;
	at = bpf_map_lookup_elem(&guarded, &port);
	if (!at)
		return TC_ACT_UNSPEC;

	if (known(&p, at->media))
		return end(skb, KNOWN);
	network.bits = 128;
	network.addr = p.key.remote;
	list = bpf_map_lookup_elem(&networks, &network);
	/* Whoever is to be in a meeting begins with a Binding request. */
	if (list && *list == DENY && !(at->media && p.word[0] == BINDING))
		return end(skb, DENIED);
	v = shape(skb, &p, at->media);
	if (v != STRANGER)
		return end(skb, v);
	if (list && *list == ALLOW)
		return end(skb, ALLOWED);
	return end(skb, patience(p.key.remote, at->packet_time * packets(skb)));
}

char _license[] SEC("license") = "Dual MIT/GPL";
