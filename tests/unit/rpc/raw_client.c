/* SPDX-License-Identifier: MIT */
#include "raw_client.h"

#include <poll.h>

struct raw_server raw_server;
struct heard heard;

struct buffer *pdu(void)
{
    static uint8_t bytes[1 << 17];
    static struct buffer b;
    b = (struct buffer){.data = bytes, .capacity = sizeof(bytes)};
    return &b;
}

void send_pdu(int fd, const struct buffer *b)
{
    send(fd, b->data, b->size, MSG_NOSIGNAL);
}

int hear(int fd)
{
    if (raw_server.run)
        raw_server.run();
    else
        assert_int_equal(poll(&(struct pollfd){.fd = fd, .events = POLLIN}, 1, 10000), 1);
    const ssize_t n = recv(fd, heard.bytes, PDU_HEADER_SIZE, MSG_DONTWAIT);
    if (n <= 0)
        return n < 0 && errno == EAGAIN ? SILENT : ENDED;
    assert_int_equal(pdu_header_decode(heard.bytes, &heard.header), 0);
    recv(fd, heard.bytes + PDU_HEADER_SIZE, heard.header.fragment_size - PDU_HEADER_SIZE,
         raw_server.run ? MSG_DONTWAIT : MSG_WAITALL);
    if (pdu_bind_ack_decode(heard.bytes, &heard.header, &heard.ack) < 0)
        heard.ack.count = 0;
    pdu_stub_decode(heard.bytes, &heard.header, &heard.stub);
    return heard.header.type;
}

void expect_fault(int fd, uint32_t status)
{
    assert_int_equal(hear(fd), PDU_FAULT);
    assert_int_equal(heard.stub.status, status);
}

int connect_only(void)
{
    const int fd = socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0);
    assert_int_equal(connect(fd, (struct sockaddr *)&raw_server.address, raw_server.address_size),
                     0);
    return fd;
}

struct pdu_bind bind_of(const struct rpc_interface *i, uint32_t group)
{
    struct pdu_bind bind = {5000, 6000, group, 1, {{CONTEXT_ID, {0}, i->major, i->minor}}};
    memcpy(bind.contexts[0].uuid, i->uuid, 16);
    return bind;
}

int send_bind(int fd, struct pdu_bind bind, enum pdu_type type)
{
    struct buffer *b = pdu();
    pdu_bind_encode(b, 9, &bind);
    b->data[2] = (uint8_t)type;
    send_pdu(fd, b);
    return hear(fd);
}

int connect_client(uint32_t group)
{
    const int fd = connect_only();
    assert_int_equal(send_bind(fd, bind_of(&rpc_cmrp, group), PDU_BIND), PDU_BIND_ACK);
    assert_int_equal(heard.ack.results[0].result, PDU_ACCEPTED);
    return fd;
}

void send_request(int fd, uint32_t id, uint16_t opnum, const void *stub, size_t size)
{
    struct buffer *b = pdu();
    pdu_request_encode(b, 5000, id, CONTEXT_ID, opnum, stub, size);
    send_pdu(fd, b);
}
