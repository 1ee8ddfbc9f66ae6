/*
 * weekdays.h: sets of weekdays, such as "mon-fri" or "sat,sun". Bit 0 of a mask is Monday.
 */
#ifndef ESSAIM_WEEKDAYS_H
#define ESSAIM_WEEKDAYS_H

#include <stdint.h>

#define WEEKDAYS_ALL 0x7fU
#define WEEKDAYS_TEXT_SIZE 28

/* A name has at least three letters, in any case. A range can wrap around. "all" is every day. */
bool weekdays_parse(const char *text, uint32_t *out_mask);
void weekdays_format(uint32_t mask, char out[WEEKDAYS_TEXT_SIZE]);

#endif
