/*
 * image_file.h: a file keeps its name when the disk beneath it fails, so only a read shows that it
 * still has data.
 */
#ifndef ESSAIM_HAND_COMMON_IMAGE_FILE_H
#define ESSAIM_HAND_COMMON_IMAGE_FILE_H

/* Why the start of that regular file cannot be read. NULL: it can, or the path is something else.
 */
const char *image_file_fault(const char *path);

#endif
