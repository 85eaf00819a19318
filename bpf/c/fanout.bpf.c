/* Sends a shard's batch of encrypted packets to their subscribers. See
 * docs/design/fan-out.md. The structures match internal/net/udp/fanoutmemory.go. */
#include <linux/bpf.h>
#include <linux/if_ether.h>
#include <linux/in.h>
#include <linux/ip.h>
#include <linux/ipv6.h>
#include <linux/udp.h>
#include <bpf/bpf_endian.h>
#include <bpf/bpf_helpers.h>

#define NEXT_PROGRAM (-1) /* TCX_NEXT */
#define NET_XMIT_CN 2     /* the queue is congested, but has accepted the packet */

#define MESSAGES 64
#define ARENA_SIZE (128 << 10)
#define MAX_COPY (16 << 10)
#define PORT_BUCKETS 256

#define HEADERS_IPV4 (ETH_HLEN + sizeof(struct iphdr) + sizeof(struct udphdr))
#define HEADERS_IPV6 (ETH_HLEN + sizeof(struct ipv6hdr) + sizeof(struct udphdr))
#define FRAGMENT_HEADER 8
#define ICMP_HEADER 8

/* The result of the network stack's work on a packet. */
struct egress {
	__u8 headers[64];
	__u32 ifindex, mark, priority, hash;
};

/* One datagram, or one GSO batch. */
struct message {
	struct egress egress;
	__u32 offset; /* of the payload in the arena */
	__u16 length, gso_size;
	__u16 next; /* in its group; MESSAGES ends the list */
	__u16 sent;
};

struct shard {
	__u64 sample_prefix; /* the first payload bytes of the awaited sample; 0: none */
	struct egress sample;
	__u16 next_group, groups;
	__u32 padding;
	__u16 first[MESSAGES]; /* message of each group */
	struct message messages[MESSAGES];
	__u8 arena[ARENA_SIZE + MAX_COPY];
};

struct {
	__uint(type, BPF_MAP_TYPE_ARRAY);
	__uint(map_flags, BPF_F_MMAPABLE);
	__uint(max_entries, 1);
	__uint(key_size, sizeof(__u32));
	__uint(value_size, sizeof(struct shard));
} shards SEC(".maps");

struct host {
	__u32 changes;
	__u32 media_port;
	__u32 too_big[PORT_BUCKETS]; /* ICMP errors, by the subscriber's port */
};

struct {
	__uint(type, BPF_MAP_TYPE_ARRAY);
	__uint(map_flags, BPF_F_MMAPABLE);
	__uint(max_entries, 1);
	__uint(key_size, sizeof(__u32));
	__uint(value_size, sizeof(struct host));
} host SEC(".maps");

/* From a socket's cookie, which no other socket can have, to its shard. */
struct {
	__uint(type, BPF_MAP_TYPE_HASH);
	__uint(max_entries, 1);
	__type(key, __u64);
	__type(value, __u32);
} triggers SEC(".maps"), media_sockets SEC(".maps");

static __always_inline struct shard *find_shard(struct __sk_buff *skb, void *sockets)
{
	struct bpf_sock *sk = skb->sk;

	if (!sk || !(sk = bpf_sk_fullsock(sk)) || sk->protocol != IPPROTO_UDP)
		return NULL;
	__u64 cookie = bpf_get_socket_cookie(skb);
	__u32 *index = bpf_map_lookup_elem(sockets, &cookie);

	return index ? bpf_map_lookup_elem(&shards, index) : NULL;
}

static __always_inline __u32 measure_headers(struct __sk_buff *skb)
{
	return skb->protocol == bpf_htons(ETH_P_IP) ? HEADERS_IPV4 : HEADERS_IPV6;
}

struct cursor {
	struct __sk_buff *skb;
	struct shard *shard;
	__u64 next;
};

/* Returns 1 at the end of the group, or at a message that cannot be sent. */
static long send_message(__u32 turn, struct cursor *c)
{
	struct __sk_buff *skb = c->skb;
	__u64 index = c->next;

	if (index >= MESSAGES)
		return 1;
	struct message *m = &c->shard->messages[index];
	__u64 headers = measure_headers(skb), length = m->length, offset = m->offset;

	/* The trigger already holds the first message's payload. */
	if (skb->len != headers + length && (!turn || bpf_skb_change_tail(skb, headers + length, 0)))
		return 1;
	if (skb->gso_size != m->gso_size)
		return 1;
	if (turn) {
		__u64 last = length - 1;

		barrier_var(last); /* keeps the bound on the register that is used */
		if (last >= MAX_COPY || offset > ARENA_SIZE ||
		    bpf_skb_store_bytes(skb, headers, c->shard->arena + offset, last + 1, 0))
			return 1;
	}
	if (bpf_skb_store_bytes(skb, 0, m->egress.headers, headers, BPF_F_INVALIDATE_HASH))
		return 1;
	skb->mark = m->egress.mark;
	skb->priority = m->egress.priority;
	if (m->egress.hash)
		bpf_set_hash(skb, m->egress.hash);

	int result = bpf_clone_redirect(skb, m->egress.ifindex, 0);

	if (result && result != NET_XMIT_CN)
		return 1;
	m->sent = 1;
	c->next = m->next;
	return 0;
}

/* On the loopback device's egress: turns a trigger into the next group's messages. */
SEC("tc")
int fan_out_send(struct __sk_buff *skb)
{
	struct shard *s = find_shard(skb, &triggers);

	if (!s)
		return NEXT_PROGRAM;
	__u64 group = s->next_group;

	if (group < s->groups) {
		struct cursor c = { skb, s, s->first[group % MESSAGES] };

		bpf_loop(MESSAGES, send_message, &c, 0);
		/* After a failure the socket sends all the rest, which keeps the order. */
		s->next_group = c.next < MESSAGES ? MESSAGES : group + 1;
	}
	/* Frees the trigger. TCX_DROP would count as an error in the host's UDP statistics. */
	return bpf_redirect(0, 0);
}

/* On an Ethernet device's egress: records how the awaited packet leaves. */
SEC("tc")
int fan_out_sample(struct __sk_buff *skb)
{
	struct shard *s = find_shard(skb, &media_sockets);

	if (!s || !s->sample_prefix || skb->vlan_present)
		return NEXT_PROGRAM;
	__u32 headers = measure_headers(skb);
	__u8 next_header = 0;
	__u64 prefix;

	if (headers == HEADERS_IPV6)
		bpf_skb_load_bytes(skb, ETH_HLEN + offsetof(struct ipv6hdr, nexthdr), &next_header, 1);
	__u32 payload = headers + (next_header == IPPROTO_FRAGMENT ? FRAGMENT_HEADER : 0);

	if (bpf_skb_load_bytes(skb, payload, &prefix, sizeof(prefix)) || prefix != s->sample_prefix ||
	    bpf_skb_load_bytes(skb, 0, s->sample.headers, headers))
		return NEXT_PROGRAM;
	s->sample.ifindex = skb->ifindex;
	s->sample.mark = skb->mark;
	s->sample.priority = skb->priority;
	s->sample.hash = skb->hash;
	s->sample_prefix = 0; /* of stacked devices, the first one counts */
	return NEXT_PROGRAM;
}

/* On an Ethernet device's ingress: counts Fragmentation Needed (RFC 1191 §4) and Packet Too Big
 * (RFC 4443 §3.2). The kernel announces no change when it learns a path MTU. */
SEC("tc")
int fan_out_icmp(struct __sk_buff *skb)
{
	int ipv4 = skb->protocol == bpf_htons(ETH_P_IP);
	__u32 ip = ipv4 ? sizeof(struct iphdr) : sizeof(struct ipv6hdr), zero = 0;
	__u32 at = ipv4 ? offsetof(struct iphdr, protocol) : offsetof(struct ipv6hdr, nexthdr);
	__u8 protocol, icmp[2];
	struct udphdr quoted;

	if (!ipv4 && skb->protocol != bpf_htons(ETH_P_IPV6))
		return NEXT_PROGRAM;
	if (bpf_skb_load_bytes(skb, ETH_HLEN + at, &protocol, 1) ||
	    protocol != (ipv4 ? IPPROTO_ICMP : IPPROTO_ICMPV6) ||
	    bpf_skb_load_bytes(skb, ETH_HLEN + ip, icmp, sizeof(icmp)) ||
	    (ipv4 ? icmp[0] != 3 || icmp[1] != 4 : icmp[0] != 2) ||
	    bpf_skb_load_bytes(skb, ETH_HLEN + ip + ICMP_HEADER + ip, &quoted, sizeof(quoted)))
		return NEXT_PROGRAM;
	struct host *h = bpf_map_lookup_elem(&host, &zero);

	if (h && h->media_port == bpf_ntohs(quoted.source))
		__sync_fetch_and_add(&h->too_big[bpf_ntohs(quoted.dest) % PORT_BUCKETS], 1);
	return NEXT_PROGRAM;
}

char _license[] SEC("license") = "Dual MIT/GPL";
