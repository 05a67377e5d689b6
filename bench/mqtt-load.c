// A load generator that speaks MQTT 3.1.1 on raw sockets, so that the client costs little beside the broker.
//
//   mqtt-load flow PORTS QOS PUBLISHERS SUBSCRIBERS IN_FLIGHT WARM_SECONDS SECONDS
//       Publishers send 128 bytes to topics of their own, and every subscriber gets all of them. With QoS 1, each
//       publisher has at most IN_FLIGHT messages without PUBACK. Prints {"rate","count","missing"}: deliveries per
//       second after the warm-up, all published messages, and deliveries that never came.
//   mqtt-load devices PORTS COUNT CLEAN LIMIT_SECONDS RETAINED
//       Devices connect, a few at a time, and subscribe to two filters of their own with QoS 1. After each line on
//       standard input, all disconnect and then do the same again at once. Each round prints
//       {"ready","refused","seconds"}. A refused device tries again after a second. Each device first stores RETAINED
//       retained messages that one of its filters matches, and is ready only when it has them all.
//
// PORTS is a list such as 1883,1884, over which the clients are spread.
#define _GNU_SOURCE
#include <arpa/inet.h>
#include <errno.h>
#include <netinet/tcp.h>
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/epoll.h>
#include <sys/resource.h>
#include <time.h>
#include <unistd.h>

enum { CONNECT = 1, CONNACK, PUBLISH, PUBACK, SUBSCRIBE = 8, SUBACK };
enum {
  PAYLOAD_BYTES = 128,
  MAX_PACKET_BYTES = 256,
  READ_BYTES = 1 << 20,
  OUT_HIGH_WATER = 64 << 10,
  // Publishers wait when this many deliveries are outstanding, so that no broker drops a slow subscriber.
  MAX_OUTSTANDING = 50000,
  MAX_OUTSTANDING_QOS1 = 5000,
  JOINING_AT_ONCE = 100,
  STALL_SECONDS = 10,
  MAX_PORTS = 9,
};

typedef enum { PUBLISHER, SUBSCRIBER, DEVICE } role;

typedef struct {
  role role;
  int fd;  // 0 while not connected
  bool ready, subscribed, wants_write;
  double retry_at;
  int in_flight, last_packet_id, retained;
  unsigned char partial[MAX_PACKET_BYTES];
  size_t partial_len;
  unsigned char *out;
  size_t out_len, out_cap;
} client;

static client *clients;
static int ports[MAX_PORTS], port_count, poller, qos = 1, retained_each;
static bool clean = true, is_first_round = true;
static long ready, joining, refused, deliveries;

static double now(void) {
  struct timespec t;
  clock_gettime(CLOCK_MONOTONIC, &t);
  return t.tv_sec + t.tv_nsec / 1e9;
}

static void die(const char *what) {
  fprintf(stderr, "mqtt-load: %s: %s\n", what, strerror(errno));
  exit(2);
}

static void put(client *c, const void *bytes, size_t n) {
  if (c->out_len + n > c->out_cap) {
    c->out_cap = 2 * (c->out_len + n);
    if (!(c->out = realloc(c->out, c->out_cap))) die("realloc");
  }
  memcpy(c->out + c->out_len, bytes, n);
  c->out_len += n;
}

static void put_byte(client *c, int value) { put(c, &(unsigned char){value}, 1); }

static void put_short(client *c, int value) { put(c, (unsigned char[]){value >> 8, value}, 2); }

static void put_text(client *c, const char *text) {
  put_short(c, strlen(text));
  put(c, text, strlen(text));
}

static void put_header(client *c, int type, int flags, size_t length) {
  put_byte(c, type << 4 | flags);
  if (length > 127) put_byte(c, length % 128 | 128);
  put_byte(c, length > 127 ? length / 128 : length);
}

static void put_connect(client *c) {
  char id[40];
  if (c->role == DEVICE) sprintf(id, "device-%ld", c - clients);
  else sprintf(id, "flow-%d-%ld", getpid(), c - clients);
  put_header(c, CONNECT, 0, 12 + strlen(id));
  put_text(c, "MQTT");
  put_byte(c, 4);
  put_byte(c, clean ? 2 : 0);
  put_short(c, 0);
  put_text(c, id);
}

static void put_subscribe(client *c) {
  char filters[2][40] = {"flow/+"};
  int count = c->role == DEVICE ? 2 : 1;
  if (c->role == DEVICE) {
    sprintf(filters[0], "devices/%ld/commands/+", c - clients);
    sprintf(filters[1], "devices/%ld/settings", c - clients);
  }
  put_header(c, SUBSCRIBE, 2, 2 + 3 * count + strlen(filters[0]) + strlen(filters[1]));
  put_short(c, 1);
  for (int i = 0; i < count; i++) {
    put_text(c, filters[i]);
    put_byte(c, qos);
  }
}

static void put_publish(client *c, const char *topic, bool retain) {
  static const char payload[PAYLOAD_BYTES];
  put_header(c, PUBLISH, qos << 1 | retain, 2 + strlen(topic) + 2 * qos + PAYLOAD_BYTES);
  put_text(c, topic);
  if (qos > 0) put_short(c, c->last_packet_id = c->last_packet_id % 65535 + 1);
  put(c, payload, PAYLOAD_BYTES);
  c->in_flight += qos;
}

static void put_retained(client *c) {
  for (int i = 0; i < retained_each; i++) {
    char topic[60];
    sprintf(topic, "devices/%ld/commands/%d", c - clients, i);
    put_publish(c, topic, true);
  }
}

static void watch(client *c, int operation, bool wants_write) {
  c->wants_write = wants_write;
  struct epoll_event event = {EPOLLIN | (wants_write ? EPOLLOUT : 0), {.ptr = c}};
  if (epoll_ctl(poller, operation, c->fd, &event)) die("epoll_ctl");
}

static void join(client *c) {
  struct sockaddr_in to = {AF_INET, htons(ports[(c - clients) % port_count]), {htonl(INADDR_LOOPBACK)}, {0}};
  if ((c->fd = socket(AF_INET, SOCK_STREAM | SOCK_NONBLOCK, 0)) < 0) die("socket");
  setsockopt(c->fd, IPPROTO_TCP, TCP_NODELAY, &(int){1}, sizeof(int));
  // A close resets the connection, so that many rounds don't use up the ports.
  setsockopt(c->fd, SOL_SOCKET, SO_LINGER, &(struct linger){1, 0}, sizeof(struct linger));
  if (connect(c->fd, (struct sockaddr *)&to, sizeof to) && errno != EINPROGRESS) die("connect");
  joining++;
  put_connect(c);
  watch(c, EPOLL_CTL_ADD, true);
}

static void leave(client *c) {
  if (!c->fd) return;
  close(c->fd);
  if (c->ready) ready--;
  else joining--;
  *c = (client){.role = c->role, .out = c->out, .out_cap = c->out_cap};
}

static void fail(client *c) {
  leave(c);
  refused++;
  c->retry_at = now() + 1;
}

static void become_ready(client *c) {
  c->ready = true;
  joining--;
  ready++;
}

static void flush(client *c) {
  ssize_t written = c->out_len ? send(c->fd, c->out, c->out_len, MSG_NOSIGNAL) : 0;
  if (written < 0 && errno != EAGAIN) return fail(c);
  if (written > 0) memmove(c->out, c->out + written, c->out_len -= written);
  if (c->wants_write != (c->out_len > 0)) watch(c, EPOLL_CTL_MOD, c->out_len > 0);
}

// Returns false if the broker has refused the client.
static bool handle(client *c, int first_byte, const unsigned char *body, size_t length) {
  switch (first_byte >> 4) {
    case CONNACK:
      if (body[1] != 0) return false;
      if (c->role == PUBLISHER) become_ready(c);
      else if (is_first_round && retained_each > 0) put_retained(c);
      else put_subscribe(c);
      return true;
    case SUBACK:
      for (size_t i = 2; i < length; i++)
        if (body[i] != qos) return false;
      c->subscribed = true;
      if (c->retained >= retained_each) become_ready(c);
      return true;
    case PUBLISH:
      if ((first_byte & 9) == 1 && ++c->retained == retained_each && c->subscribed) become_ready(c);
      if (!(first_byte & 8)) deliveries++;
      if (first_byte & 6) {
        put_header(c, PUBACK, 0, 2);
        put(c, body + 2 + (body[0] << 8 | body[1]), 2);
      }
      return true;
    case PUBACK:
      if (--c->in_flight == 0 && c->role == DEVICE) put_subscribe(c);
      return true;
    default:
      return false;
  }
}

static void receive(client *c) {
  static unsigned char in[MAX_PACKET_BYTES + READ_BYTES];
  memcpy(in, c->partial, c->partial_len);
  ssize_t got = read(c->fd, in + c->partial_len, READ_BYTES);
  if (got < 0 && errno == EAGAIN) return;
  if (got <= 0) return fail(c);
  size_t at = 0, end = c->partial_len + got;
  // No packet of these loads is shorter than four bytes, or needs more than two for its length.
  while (end - at >= 4) {
    bool is_long = in[at + 1] & 128;
    size_t header = is_long ? 3 : 2, length = (in[at + 1] & 127) + (is_long ? in[at + 2] * 128 : 0);
    if (header + length > MAX_PACKET_BYTES) return fail(c);
    if (end - at < header + length) break;
    if (!handle(c, in[at], in + at + header, length)) return fail(c);
    at += header + length;
  }
  memcpy(c->partial, in + at, c->partial_len = end - at);
}

static void turn(int timeout_ms) {
  struct epoll_event events[1024];
  int count = epoll_wait(poller, events, 1024, timeout_ms);
  for (int i = 0; i < count; i++) {
    client *c = events[i].data.ptr;
    if (events[i].events & ~EPOLLOUT) receive(c);
    if (c->fd) flush(c);
  }
}

// Connects all clients, at most `at_once` at a time. Returns the seconds that it took, or `limit`.
static double join_all(int count, int at_once, double limit) {
  double start = now(), looked = 0;
  for (int next = 0; ready < count && now() - start < limit; turn(10)) {
    while (next < count && joining < at_once) join(&clients[next++]);
    if (!refused || now() - looked < 0.05) continue;
    looked = now();
    for (int i = 0; i < next && joining < at_once; i++)
      if (!clients[i].fd && clients[i].retry_at <= looked) join(&clients[i]);
  }
  return now() - start;
}

static void run_flow(int publishers, int subscribers, int in_flight, double warm, double seconds) {
  int count = publishers + subscribers;
  clients = calloc(count, sizeof(client));
  for (int i = publishers; i < count; i++) clients[i].role = SUBSCRIBER;
  join_all(count, JOINING_AT_ONCE, 6 * STALL_SECONDS);
  long published = 0, warm_deliveries = -1, outstanding = qos ? MAX_OUTSTANDING_QOS1 : MAX_OUTSTANDING;
  double start = now(), measured_from = start;
  for (int next = 0; ready == count && now() - start < warm + seconds;) {
    if (warm_deliveries < 0 && now() - start >= warm) warm_deliveries = deliveries, measured_from = now();
    long before = published;
    for (int i = 0; i < publishers && published * subscribers - deliveries < outstanding; i++) {
      client *c = &clients[next];
      next = (next + 1) % publishers;
      if (c->in_flight >= in_flight || c->wants_write) continue;
      char topic[40];
      sprintf(topic, "flow/%ld", c - clients);
      for (; c->in_flight < in_flight && c->out_len < OUT_HIGH_WATER; published++) put_publish(c, topic, false);
      flush(c);
    }
    turn(published > before ? 0 : 10);
  }
  double rate = warm_deliveries < 0 ? 0 : (deliveries - warm_deliveries) / (now() - measured_from);
  for (double progress_at = now(); deliveries < published * subscribers && now() - progress_at < STALL_SECONDS;) {
    long before = deliveries;
    turn(10);
    if (deliveries > before) progress_at = now();
  }
  if (ready < count) fprintf(stderr, "mqtt-load: %ld of %d clients are connected\n", ready, count), exit(1);
  printf("{\"rate\":%.0f,\"count\":%ld,\"missing\":%ld}\n", rate, published, published * subscribers - deliveries);
}

static void run_devices(int count, double limit) {
  clients = calloc(count, sizeof(client));
  for (int i = 0; i < count; i++) clients[i].role = DEVICE;
  for (int at_once = JOINING_AT_ONCE;; at_once = count) {
    refused = 0;
    double seconds = join_all(count, at_once, limit);
    printf("{\"ready\":%ld,\"refused\":%ld,\"seconds\":%.2f}\n", ready, refused, seconds);
    fflush(stdout);
    if (getchar() == EOF) return;
    is_first_round = false;
    for (int i = 0; i < count; i++) leave(&clients[i]);
    // The shortest time that clients usually wait.
    sleep(1);
  }
}

int main(int argc, char **argv) {
  bool is_flow = argc == 9 && !strcmp(argv[1], "flow");
  if (!is_flow && !(argc == 7 && !strcmp(argv[1], "devices"))) {
    fprintf(stderr, "mqtt-load: see the top of mqtt-load.c for the arguments\n");
    return 2;
  }
  struct rlimit files;
  getrlimit(RLIMIT_NOFILE, &files);
  files.rlim_cur = files.rlim_max;
  setrlimit(RLIMIT_NOFILE, &files);
  for (char *port = strtok(argv[2], ","); port && port_count < MAX_PORTS; port = strtok(NULL, ","))
    ports[port_count++] = atoi(port);
  if ((poller = epoll_create1(0)) < 0) die("epoll_create1");
  if (is_flow) {
    qos = atoi(argv[3]);
    run_flow(atoi(argv[4]), atoi(argv[5]), atoi(argv[6]), atof(argv[7]), atof(argv[8]));
  } else {
    clean = atoi(argv[4]);
    retained_each = atoi(argv[6]);
    run_devices(atoi(argv[3]), atof(argv[5]));
  }
  return 0;
}
