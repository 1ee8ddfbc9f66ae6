#include "simulator/operations/model.h"

const struct hosts_model *const hosts_models[] = {
    NULL,
};
