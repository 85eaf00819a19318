/* Brings what comes to the one port of many sockets to that which owns the
 * sender's session, and there what can wait to a queue of its own. It replaces
 * the classic program of internal/net/udp, which has room for some 1500 peers. */
#include <linux/bpf.h>
#include <linux/if_ether.h>
#include <linux/ip.h>
#include <linux/ipv6.h>
#include <linux/udp.h>
#include <bpf/bpf_endian.h>
#include <bpf/bpf_helpers.h>

#include "types.h"

struct peer {
	struct addr addr;
	__be16 port;
	__u16 zero;
};

/* The datagrams that can wait: the first two bytes & mask == is. */
struct pattern {
	__be16 mask, is;
};

volatile const struct pattern patient[8];
volatile const __u32 patterns;
volatile const __u32 sockets = 1;
volatile const __u32 queues_each = 1; /* 2: that of what can wait follows the main one */

struct {
	__uint(type, BPF_MAP_TYPE_HASH);
	__uint(map_flags, BPF_F_NO_PREALLOC);
	__uint(max_entries, 1);
	__type(key, struct peer);
	__type(value, __u32); /* its socket's number */
} peers SEC(".maps");

struct {
	__uint(type, BPF_MAP_TYPE_REUSEPORT_SOCKARRAY);
	__uint(max_entries, 1);
	__type(key, __u32);
	__type(value, __u64);
} queues SEC(".maps");

static __always_inline int source(struct sk_reuseport_md *md, struct peer *from)
{
	if (bpf_skb_load_bytes(md, offsetof(struct udphdr, source), &from->port, sizeof(from->port)))
		return -1;
	if (md->eth_protocol == bpf_htons(ETH_P_IPV6))
		return bpf_skb_load_bytes_relative(md, offsetof(struct ipv6hdr, saddr), &from->addr, sizeof(from->addr), BPF_HDR_START_NET);
	from->addr.word[2] = MAPPED;
	return bpf_skb_load_bytes_relative(md, offsetof(struct iphdr, saddr), &from->addr.word[3], sizeof(__be32), BPF_HDR_START_NET);
}

static __always_inline int can_wait(struct sk_reuseport_md *md)
{
	__be16 first;

	if (bpf_skb_load_bytes(md, sizeof(struct udphdr), &first, sizeof(first)))
		return 0;
	for (__u32 i = 0; i < 8 && i < patterns; i++)
		if ((first & patient[i].mask) == patient[i].is)
			return 1;
	return 0;
}

SEC("sk_reuseport")
int steer_media(struct sk_reuseport_md *md)
{
	struct peer from = {};
	__u32 *owner = 0, queue;

	if (!source(md, &from))
		owner = bpf_map_lookup_elem(&peers, &from);
	queue = owner ? *owner : md->hash % sockets;
	queue *= queues_each;
	if (queues_each > 1 && can_wait(md))
		queue++;
	/* Should there be none (it is being closed), the kernel chooses by its hash. */
	bpf_sk_select_reuseport(md, &queues, &queue, 0);
	return SK_PASS;
}

char _license[] SEC("license") = "Dual MIT/GPL";
