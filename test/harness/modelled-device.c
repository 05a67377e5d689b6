/*
 * A file that behaves like a cloud's network disk, for a loop device on top of it (modelled-device.ts).
 *
 *     modelled-device IMAGE DEVICE VOLUME SPENT
 *
 * DEVICE shows the content of IMAGE. Each request has a thread, which sleeps until two token buckets have paid for the
 * request, then for the latency, and then for as long as a stall lasts. Only after that does it touch the image.
 * SPENT is a file of two doubles, which count the operations and the bytes.
 *
 * Each line of the input sets the model: operations a second, bytes a second, latency in ms, and 1 for a stall or 0.
 * At the end of the input the limits are lifted, and VOLUME and DEVICE are unmounted as soon as they are unused. So a
 * run that is killed leaves no process waiting for its disk.
 */
#define _GNU_SOURCE
#define FUSE_USE_VERSION 312
#include <errno.h>
#include <fuse.h>
#include <math.h>
#include <pthread.h>
#include <stdio.h>
#include <sys/mman.h>
#include <sys/mount.h>
#include <sys/prctl.h>
#include <unistd.h>

/* A bucket holds the tokens of this time. */
#define BURST_SECONDS 0.1
/* A larger request counts as several operations. */
#define OPERATION_BYTES (256.0 * 1024)
#define REQUESTS_AT_ONCE 64

struct bucket {
  /* Tokens a second; 0 for no limit. */
  double rate;
  /* Negative while requests wait. */
  double tokens;
  double filled_at;
};

static pthread_mutex_t lock = PTHREAD_MUTEX_INITIALIZER;
static pthread_cond_t model_changed = PTHREAD_COND_INITIALIZER;
static struct bucket operations, bytes;
static double latency_seconds;
static int is_stalled;
static int image;
static struct {
  double operations, bytes;
} *spent;
static const char *device_path, *volume_path;

/* Takes tokens, and returns the seconds until the bucket has earned them. */
static double take(struct bucket *bucket, double tokens) {
  if (bucket->rate == 0) return 0;
  struct timespec clock;
  clock_gettime(CLOCK_MONOTONIC, &clock);
  double now = clock.tv_sec + clock.tv_nsec * 1e-9;
  double earned = (now - bucket->filled_at) * bucket->rate;
  bucket->tokens = fmin(bucket->tokens + earned, BURST_SECONDS * bucket->rate) - tokens;
  bucket->filled_at = now;
  return fmax(0, -bucket->tokens / bucket->rate);
}

static void wait_for_turn(size_t size) {
  pthread_mutex_lock(&lock);
  double count = ceil(size / OPERATION_BYTES);
  spent->operations += count;
  spent->bytes += size;
  double seconds = latency_seconds + fmax(take(&operations, count), take(&bytes, size));
  pthread_mutex_unlock(&lock);
  if (seconds > 0) usleep(seconds * 1e6);
  pthread_mutex_lock(&lock);
  while (is_stalled) pthread_cond_wait(&model_changed, &lock);
  pthread_mutex_unlock(&lock);
}

static void set_model(double operation_rate, double byte_rate, double latency_ms, int stalls) {
  pthread_mutex_lock(&lock);
  operations.rate = operation_rate;
  bytes.rate = byte_rate;
  latency_seconds = latency_ms / 1000;
  is_stalled = stalls;
  pthread_cond_broadcast(&model_changed);
  pthread_mutex_unlock(&lock);
}

static void *follow_input(void *unused) {
  double operation_rate, byte_rate, latency_ms;
  int stalls;
  while (scanf("%lf %lf %lf %d", &operation_rate, &byte_rate, &latency_ms, &stalls) == 4) {
    set_model(operation_rate, byte_rate, latency_ms, stalls);
  }
  set_model(0, 0, 0, 0);
  umount2(volume_path, MNT_DETACH);
  umount2(device_path, MNT_DETACH);
  return NULL;
}

static void *start(struct fuse_conn_info *connection, struct fuse_config *config) {
  connection->max_background = REQUESTS_AT_ONCE;
  config->direct_io = 1;
  pthread_t thread;
  pthread_create(&thread, NULL, follow_input, NULL);
  return NULL;
}

static int describe(const char *path, struct stat *facts, struct fuse_file_info *file) {
  return fstat(image, facts) < 0 ? -errno : 0;
}

static int read_image(const char *path, char *into, size_t size, off_t offset, struct fuse_file_info *file) {
  wait_for_turn(size);
  ssize_t count = pread(image, into, size, offset);
  return count < 0 ? -errno : count;
}

/* A write that was answered counts as durable, as on a network disk, so a flush has nothing to do. */
static int write_image(const char *path, const char *from, size_t size, off_t offset, struct fuse_file_info *file) {
  wait_for_turn(size);
  ssize_t count = pwrite(image, from, size, offset);
  return count < 0 ? -errno : count;
}

int main(int argc, char **argv) {
  if (argc != 5 || (image = open(argv[1], O_RDWR)) < 0 ||
      (spent = mmap(NULL, sizeof *spent, PROT_READ | PROT_WRITE, MAP_SHARED, open(argv[4], O_RDWR), 0)) == MAP_FAILED) {
    fputs("usage: modelled-device IMAGE DEVICE VOLUME SPENT, where IMAGE and SPENT can be written\n", stderr);
    return 2;
  }
  device_path = argv[2];
  volume_path = argv[3];
  /* The system must not wait for this disk when this process needs memory, nor lengthen its sleeps. */
  prctl(PR_SET_IO_FLUSHER, 1, 0, 0, 0);
  prctl(PR_SET_TIMERSLACK, 1);
  char threads[64];
  snprintf(threads, sizeof threads, "-omax_threads=%1$d,max_idle_threads=%1$d", 2 * REQUESTS_AT_ONCE);
  char *arguments[] = {argv[0], "-f", threads, argv[2]};
  const struct fuse_operations calls = {.init = start, .getattr = describe, .read = read_image, .write = write_image};
  return fuse_main(4, arguments, &calls, NULL);
}
